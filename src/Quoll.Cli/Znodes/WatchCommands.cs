using System.CommandLine;
using Quoll.Client;

namespace Quoll.Cli;

/// <summary>Commands for watches. At the prompt, watches print their events in the background; a single command waits for them.</summary>
internal static class WatchCommands
{
    public static IEnumerable<Command> All(ShellContext shell) => [AddWatch(shell)];

    /// <summary>Commands that are useful only at the prompt.</summary>
    public static IEnumerable<Command> OfPrompt(ShellContext shell) => [RemoveWatches(shell), PrintWatches(shell)];

    /// <summary>Reads something, and sets a watch for its next change if the user asked for one.</summary>
    public static async Task<(T Value, Watch? Changed)> ReadAsync<T>(
        bool isWatched, Func<ValueTask<Watched<T>>> watch, Func<ValueTask<T>> read)
    {
        if (!isWatched)
            return (await read(), null);
        var watched = await watch();
        return (watched.Value, watched.Watch);
    }

    /// <summary>Prints the event of a watch, if one was set.</summary>
    public static async Task FollowAsync(Invocation invocation, Watch? changed, WatchKinds kind = WatchKinds.Data)
    {
        if (changed is null)
            return;
        var told = invocation.Shell.Watches.ShowAsync(changed, kind);
        invocation.Console.Flush();
        if (invocation.Shell.IsSingleCommand)
            await told.WaitAsync(invocation.Stop);
    }

    private static Command AddWatch(ShellContext shell)
    {
        var path = ShellCommands.Path(shell);
        var mode = new Option<string>("-m")
        {
            Description = "PERSISTENT: this znode. PERSISTENT_RECURSIVE: also all znodes below.",
            DefaultValueFactory = _ => "PERSISTENT_RECURSIVE",
            HelpName = "mode",
        };
        mode.AcceptOnlyFromAmong("PERSISTENT", "PERSISTENT_RECURSIVE", "persistent", "persistent_recursive");
        var help = "Report each change of a znode.\nquoll addWatch -m PERSISTENT /app";
        return shell.Define("addWatch", help, StreamedOutput.Of(async invocation =>
        {
            var recursive = invocation.Get(mode)!.EndsWith("RECURSIVE", StringComparison.OrdinalIgnoreCase);
            var client = await invocation.ConnectAsync();
            var stream = await client.WatchAsync(
                invocation.Get(path), recursive ? WatchMode.PersistentRecursive : WatchMode.Persistent, invocation.Stop);
            var kind = recursive ? WatchKinds.PersistentRecursive : WatchKinds.Persistent;
            if (!shell.IsSingleCommand)
                _ = invocation.Shell.Watches.ShowAsync(stream, kind, CancellationToken.None);
            else
                await FollowAsync(invocation, client, stream, kind);
        }, _ => shell.IsSingleCommand && shell.Console.HasResult), path, mode);
    }

    private static async Task FollowAsync(
        Invocation invocation, ZooKeeperClient client, WatchSubscription stream, WatchKinds kind)
    {
        invocation.Console.Note($"Watching {stream.Path}; press Ctrl+C to stop.");
        await invocation.Shell.Watches.ShowAsync(stream, kind, invocation.Stop);
        invocation.Stop.ThrowIfCancellationRequested();
        throw new ShellException($"The watch has ended: {client.State.Reason}.");
    }

    private static Command RemoveWatches(ShellContext shell)
    {
        var path = ShellCommands.Path(shell);
        (Option<bool> Option, WatchKinds Kinds)[] only =
        [
            (Flag("-c", "Watches set by ls -w."), WatchKinds.Children),
            (Flag("-d", "Watches set by get -w and stat -w."), WatchKinds.Data),
            (Flag("-p", "Watches set by addWatch -m PERSISTENT."), WatchKinds.Persistent),
            (Flag("-r", "Watches set by addWatch -m PERSISTENT_RECURSIVE."), WatchKinds.PersistentRecursive),
            (Flag("-a", "All watches, which is the default."), WatchKinds.All),
        ];
        var local = Flag("-l", "Accepted for zkCli's scripts; has no effect.");
        var help = "Remove this shell session's watches on a znode.\nremovewatches -d /app";
        return shell.Define("removewatches", help, async invocation =>
        {
            var kinds = only.Where(each => invocation.Get(each.Option)).Aggregate(default(WatchKinds), (all, each) => all | each.Kinds);
            if (await invocation.Shell.Watches.RemoveAsync(invocation.Get(path), kinds == 0 ? WatchKinds.All : kinds) == 0)
                throw new ShellException($"This shell session has no such watch on {invocation.Get(path)}.");
        }, [path, local, .. only.Select(each => each.Option)]);

        static Option<bool> Flag(string name, string what) => new(name) { Description = what };
    }

    private static Command PrintWatches(ShellContext shell)
    {
        var state = ShellCommands.Last<string?>("on|off");
        state.AcceptOnlyFromAmong("on", "off");
        return shell.Define("printwatches", "Turn printing of watch events on or off.\nprintwatches off", invocation =>
        {
            var watches = invocation.Shell.Watches;
            if (invocation.Parsed.GetValue(state) is { } wanted)
                watches.IsPrinting = wanted == "on";
            else
                invocation.Console.Line($"printwatches is {(watches.IsPrinting ? "on" : "off")}");
        }, state);
    }
}
