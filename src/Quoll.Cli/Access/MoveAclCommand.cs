using System.CommandLine;
using System.Text.Json.Nodes;
using Quoll.Client;
using Quoll.Protocol;
using Quoll.Tools.Subtrees;

namespace Quoll.Cli;

/// <summary><c>moveacl</c>: gives the permissions of one identity to another, in all ACLs of a subtree.</summary>
internal static class MoveAclCommand
{
    public static Command Create(ShellContext shell)
    {
        var path = ShellCommands.Path(shell);
        var from = new Argument<string>("from") { Description = "Identity that has the permissions, as scheme:id." };
        var to = ShellCommands.Last<string?>("to", "Identity that gets the permissions, as scheme:id.");
        var add = new Option<bool>("--add") { Description = "Add the new identity without removing the old one." };
        var remove = new Option<bool>("--remove")
        {
            Description = "Remove an identity's ACL entries instead of transferring them. Omit the 'to' argument.",
        };
        var apply = new Option<bool>("--apply") { Description = "Apply the changes instead of only listing them." };
        var help =
            "Give the permissions of one identity to another, in all ACLs of a subtree.\nquoll moveacl --add /app x509:CN=old x509:CN=new";
        return shell.Define("moveacl", help, async invocation =>
        {
            var move = Read(invocation.Get(from), invocation.Get(to), invocation.Get(add), invocation.Get(remove));
            var at = invocation.Get(path);
            if (Subtree.IsOfServer(at))
                throw new UsageException($"{at} is reserved for the servers: moveacl does not change its ACLs.");
            var run = new Run(invocation, await invocation.ConnectAsync(), move);
            await run.ListAsync(at);
            if (invocation.Get(apply))
                await run.ApplyAsync();
            else
                invocation.Console.Note(
                    $"{Plural.Of(run.Found, "ACL")} would change."
                    + (run.Found > 0 ? " To proceed, add --apply." : ""));
        }, path, from, to, add, remove, apply);
    }

    private static AclMove Read(string from, string? to, bool isAdded, bool isRemoved)
    {
        if (isAdded && isRemoved)
            throw new UsageException("Use --add or --remove, not both.");
        if (isRemoved != to is null)
        {
            throw new UsageException(isRemoved
                ? "--remove takes only one identity."
                : "The second identity is missing. Name the identity that gets the permissions, or use --remove.");
        }

        if (from == to)
            throw new UsageException("The old and the new identity are the same.");
        return new AclMove(
            AclText.ParseIdentity(from, isGranted: false), to is null ? null : AclText.ParseIdentity(to, isGranted: true), isAdded);
    }

    private sealed class Run(Invocation invocation, ZooKeeperClient client, AclMove move)
    {
        private readonly List<(string Path, int Depth, long? Pzxid)> _found = [];
        private int _changed;

        public int Found => _found.Count;

        /// <summary>Shows what would change.</summary>
        public async Task ListAsync(string root)
        {
            const SubtreeParts Parts = SubtreeParts.Acl | SubtreeParts.Refused;
            var read = 0;
            await foreach (var visited in Subtree.WalkAsync(client, root, Parts, invocation.Stop))
            {
                invocation.Console.Progress(++read, "ACLs read");
                if (Subtree.IsOfServer(visited.Path))
                    continue;
                if (visited.IsAclRefused)
                    Fail($"{visited.Path}: you do not have permission to read its ACL or list its children.");
                else if (visited is { IsListRefused: true, Stat.NumChildren: > 0 })
                    Fail($"{visited.Path}: you do not have permission to list its children.");
                if (Next(visited.Path, visited.Acl) is not { } after)
                    continue;
                _found.Add((visited.Path, visited.Depth, visited.IsListRefused ? null : visited.Stat.Pzxid));
                Show(visited.Path, visited.Acl, after);
            }
        }

        /// <summary>
        /// Changes the ACLs that were listed, from the leaves to the root: a user who loses the permission to read a znode by this can
        /// still find those below it after an interruption.
        /// </summary>
        public async Task ApplyAsync()
        {
            if (Found > 0)
                invocation.Confirm($"Change {Plural.Of(Found, "ACL")}?");
            var late = new LateChildren(invocation, client, ChangeAsync);
            foreach (var level in _found.GroupBy(each => each.Depth).OrderByDescending(level => level.Key))
            {
                var writes = new OrderedWrites();
                foreach (var (path, _, listed) in level)
                {
                    await writes.AddAsync(ChangeWithLateChildrenAsync(path, listed));
                    invocation.Console.Progress($"{_changed} of {Found} ACLs changed");
                }

                await writes.FinishAsync();
            }

            invocation.Console.Note($"{Plural.Of(_changed, "ACL was", "ACLs were")} changed.");

            // Without the permission to list the children, the znode was seen to have none, or the command has failed.
            async Task ChangeWithLateChildrenAsync(string path, long? listed)
            {
                if (await ChangeAsync(path) is { } stat)
                    await late.ChangeAsync(path, listed ?? stat.Czxid - 1, stat);
            }
        }

        // Reads the ACL again, because the user may have taken long to confirm.
        private async Task<Protocol.Records.Stat?> ChangeAsync(string path)
        {
            while (true)
            {
                try
                {
                    var acl = await client.GetAclAsync(path, invocation.Stop);
                    if (Next(path, acl.Entries) is not { } after)
                        return null;
                    var stat = await client.SetAclAsync(path, after, acl.Stat.Aversion, invocation.Stop);
                    Interlocked.Increment(ref _changed);
                    return stat;
                }
                catch (BadVersionException)
                {
                    // Another client has changed the ACL since it was read: try again with the new one.
                }
                catch (NoNodeException)
                {
                    return null;
                }
                catch (NoAuthException)
                {
                    Fail($"{path}: you do not have permission to change its ACL.");
                    return null;
                }
                catch (ZooKeeperException e) when (e.Error == ErrorCode.InvalidAcl)
                {
                    throw new ShellException($"{path}: the server does not accept the new identity. "
                        + "Check that the identity's scheme is enabled on the server.");
                }
            }
        }

        // The new ACL; null if it must not or need not change.
        private IReadOnlyList<AclEntry>? Next(string path, IReadOnlyList<AclEntry> before)
        {
            if (move.MayBeHidden(before))
                Fail($"{path}: cannot check its ACL: you need the admin permission to see the password hashes.");
            if (move.Apply(before) is not { } after)
                return null;
            if (!AclMove.LocksOut(before, after))
                return after;
            Fail(
                $"{path}: not changed, because nobody would be left with the admin permission. Add another identity "
                + "first.");
            return null;
        }

        private void Show(string path, IReadOnlyList<AclEntry> before, IReadOnlyList<AclEntry> after) => invocation.Show(
            () => $"{path}: {string.Join(' ', Marked('-', before.Except(after)).Concat(Marked('+', after.Except(before))))}",
            () => new JsonObject { ["path"] = path, ["before"] = AclText.ToJson(before), ["after"] = AclText.ToJson(after) });

        private static IEnumerable<string> Marked(char mark, IEnumerable<AclEntry> entries) =>
            entries.Select(entry => $"{mark}{AclText.Join([entry])}");

        private void Fail(string message)
        {
            invocation.Console.Error(message);
            invocation.ExitCode = ExitCode.Refused;
        }
    }
}
