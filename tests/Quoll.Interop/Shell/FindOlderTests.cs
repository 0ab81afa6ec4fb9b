using System.Text.RegularExpressions;
using Quoll.Client;
using Quoll.Interop.Backups;
using Quoll.Interop.Clients;
using Quoll.Interop.Recipes;
using Quoll.Interop.Servers;
using Quoll.Protocol;

namespace Quoll.Interop.Shell;

/// <summary>
/// <c>find --older --delete</c> beside queues and locks. With <c>--older 0s</c> every znode is old, so what happens
/// after the last write of a znode counts as recent, however slow the machine is.
/// </summary>
public sealed class FindOlderTests
{
    [Theory]
    [EachServer]
    public async Task The_queues_and_locks_of_Curator_and_kazoo_go_on_working(ServerKind kind)
    {
        await using var server = await ServerProcess.StartAsync(kind);
        await using var client = await ZooKeeperClient.ConnectAsync(server.Address);
        using var curator = CuratorProgram.Start("CuratorQueue.java", server.Address);
        using var kazoo = ClientProgram.Python("kazoo_queue.py", server.Address);
        await CarryAsync("first");
        await client.PutAsync("/kazoo/task", "done");
        await client.PutAsync("/curator/task", "done");
        await CarryAsync("second");

        Assert.Equal("Deleted 2 znodes.\n", (await CleanUpAsync(server.Address)).Output);

        await CarryAsync("third");
        Assert.Equal("Deleted 0 znodes.\n", (await CleanUpAsync(server.Address)).Output);
        await CarryAsync("fourth");

        async Task CarryAsync(string item)
        {
            foreach (var program in (ClientProgram[])[curator, kazoo])
            {
                program.Send(item);
                await program.ExpectAsync(item);
            }
        }
    }

    [Theory]
    [EachServer]
    public async Task Idle_parents_go_and_a_busy_one_stays_although_its_last_child_goes(ServerKind kind)
    {
        await using var server = await ServerProcess.StartAsync(kind);
        await using var client = await ZooKeeperClient.ConnectAsync(server.Address);
        await client.PutAsync("/busy/queue/stuck", "");
        foreach (var parent in (string[])["/leaked1", "/leaked2", "/leaked3", "/busy/queue"])
        {
            await client.TryCreateAsync(parent);
            await client.CommitAsync(new Transaction().Create($"{parent}/child").Delete($"{parent}/child"));
        }

        var (output, errors) = await CleanUpAsync(server.Address);

        Assert.Equal("Deleted 3 znodes.\n", output);
        Assert.Contains("This includes 2 znodes whose children come and go", errors, StringComparison.Ordinal);
        Assert.Equal(["busy", "leaked3", "zookeeper"], (await client.GetChildrenAsync("/")).Names.Order());
        Assert.Empty((await client.GetChildrenAsync("/busy/queue")).Names);
    }

    [Fact, Trait("server", "Quoll")]
    public async Task A_queue_that_was_used_since_the_limit_stays_although_a_newer_znode_exists()
    {
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll);
        await using var client = await ZooKeeperClient.ConnectAsync(server.Address);
        var old = (await client.CreateAsync("/queue")).Stat.Mtime;
        await UntilLaterAsync(old);
        await client.CommitAsync(new Transaction().Create("/queue/item").Delete("/queue/item"));
        await using var hooks = new RequestHooks();

        // The command has chosen its limit when it sends its first request.
        hooks.Before(OpCode.Sync, 1, () => client.CreateAsync("/new").AsTask());
        var (output, errors) = await new InProcessShell(hooks.To(server.Address)).DoAsync("find / --older 0s --delete");

        Assert.Equal("Deleted 0 znodes.\n", output);
        Assert.StartsWith("Sparing 1 match:", errors, StringComparison.Ordinal);
    }

    [Theory, Trait("server", "Quoll")]
    [InlineData("", "/"), InlineData("/app", "/"), InlineData("/app", "/my tasks")]
    public async Task The_printed_command_undoes_the_deletion(string chroot, string path)
    {
        await using var server = await ServerProcess.StartAsync(ServerKind.Quoll);
        await using var client = await ZooKeeperClient.ConnectAsync(server.Address);
        await client.PutAsync("/app/my tasks/a/b", "kept");

        var printed = await new QuollShell(server.Address + chroot).DoAsync(
            "find", path, "--name", "*", "--delete", "--yes");

        Assert.Null(await client.ExistsAsync("/app/my tasks/a"));
        var undo = Regex.Match(string.Join('\n', printed), "(?m)^  quoll (restore .*)").Groups[1].Value;
        undo = undo.Replace("/etc/quoll/zoo.cfg", server.ConfigFile, StringComparison.Ordinal);
        using var restore = ClientProgram.Start("/bin/sh", "-c", $"$0 {undo} --yes", ServerCommand.QuollProgram);
        await restore.FinishAsync();
        Assert.Equal("kept"u8.ToArray(), (await client.GetAsync("/app/my tasks/a/b")).Data);
    }

    private static async Task<(string Output, string Errors)> CleanUpAsync(string address)
    {
        await UntilLaterAsync(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());
        return await new InProcessShell(address).DoAsync("find / --older 0s --delete");
    }

    private static Task UntilLaterAsync(long mtime) => Deadline.UntilAsync(
        TimeSpan.FromMinutes(1), "the next millisecond",
        () => Task.FromResult(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() > mtime));
}
