using System.CommandLine;
using System.Text;
using System.Text.Json.Nodes;
using Quoll.Client;
using Quoll.Tools.Subtrees;

namespace Quoll.Cli;

/// <summary>Commands for access rights and identities.</summary>
internal static class AccessCommands
{
    public static IEnumerable<Command> All(ShellContext shell) => [GetAcl(shell), SetAcl(shell), AddAuth(shell), WhoAmI(shell)];

    private static Command GetAcl(ShellContext shell)
    {
        var (path, stat) = (ShellCommands.Path(shell), ShellCommands.StatFlag());
        return shell.Define("getAcl", "Show the access control list (ACL) of a znode.\nquoll getAcl -s /app", async invocation =>
        {
            var acl = await (await invocation.ConnectAsync()).GetAclAsync(invocation.Get(path), invocation.Stop);
            var written = AclText.Write(acl.Entries);
            invocation.Show(
                () => invocation.Get(stat) ? $"{written}\n{StatText.Write(acl.Stat)}" : written,
                () => AclText.ToJson(acl.Entries));
        }, path, stat);
    }

    private static Command SetAcl(ShellContext shell)
    {
        var (path, stat, version) = (ShellCommands.Path(shell), ShellCommands.StatFlag(), ShellCommands.Version());
        var acl = new Argument<string>("acl") { Description = "ACL, such as world:anyone:r,auth::cdrwa." };
        var recursive = new Option<bool>("-R") { Description = "Recursive: also for all znodes below." };
        return shell.Define("setAcl", "Set the ACL of a znode.\nquoll setAcl -R /app world:anyone:r,auth::cdrwa", async invocation =>
        {
            var entries = AclText.Parse(invocation.Get(acl));
            var (client, at) = (await invocation.ConnectAsync(), invocation.Get(path));
            if (!invocation.Get(recursive))
            {
                var set = await client.SetAclAsync(at, entries, invocation.Get(version), invocation.Stop);
                invocation.Show(() => invocation.Get(stat) ? StatText.Write(set) : "", () => new JsonObject { JsonAnswer.Stat(set) });
                return;
            }

            await SetRecursivelyAsync(invocation, client, at, entries, invocation.Get(version));
        }, path, acl, stat, version, recursive);
    }

    private static async Task SetRecursivelyAsync(
        Invocation invocation, ZooKeeperClient client, string root, IReadOnlyList<AclEntry> entries, int version)
    {
        // The caller cannot know the version of a znode that is created meanwhile.
        var late = new LateChildren(invocation, client, path => SetAsync(path, -1));
        var writes = new OrderedWrites();
        await foreach (var visited in Subtree.WalkAsync(client, root, SubtreeParts.None, invocation.Stop))
        {
            // A refusal at the root changes nothing.
            if (visited.Depth == 0)
                await ChangeAsync(visited);
            else
                await writes.AddAsync(ChangeAsync(visited));
        }

        await writes.FinishAsync();

        async Task ChangeAsync(Visited visited)
        {
            if (await SetAsync(visited.Path, version) is { } stat)
                await late.ChangeAsync(visited.Path, visited.Stat.Pzxid, stat);
        }

        async Task<Protocol.Records.Stat?> SetAsync(string path, int expected)
        {
            try
            {
                return await client.SetAclAsync(path, entries, expected, invocation.Stop);
            }
            catch (NoNodeException) when (path != root)
            {
                invocation.Console.Note($"Skipped {path}, which was deleted while this command ran.");
                return null;
            }
        }
    }

    private static Command AddAuth(ShellContext shell)
    {
        var scheme = new Argument<string>("scheme") { Description = "Authentication scheme, such as digest." };
        var secret = new Argument<string>("auth")
        {
            Arity = ArgumentArity.ZeroOrOne,
            DefaultValueFactory = _ => "",
            Description = "Credentials, such as user:password.",
        };
        return shell.Define("addauth", "Add an identity to this session.\naddauth digest user:password", async invocation =>
        {
            if (invocation.Get(scheme) == "sasl")
            {
                throw new UsageException(
                    "A SASL login is possible only when connecting: use the option --auth sasl:user:password.");
            }

            var login = new Credential(invocation.Get(scheme), Encoding.UTF8.GetBytes(invocation.Get(secret)));
            await (await invocation.ConnectAsync()).AddAuthAsync(login, invocation.Stop);
            shell.Logins.Add(login);
        }, scheme, secret);
    }

    private static Command WhoAmI(ShellContext shell) =>
        shell.Define("whoami", "Show the identities of this session.\nquoll whoami --auth digest:user:password", async invocation =>
        {
            var identities = await (await invocation.ConnectAsync()).WhoAmIAsync(invocation.Stop);
            invocation.Show(
                () => string.Join('\n', identities.Select(identity => $"{identity.Scheme}: {identity.User}").Prepend("Auth scheme: User")),
                () => JsonAnswer.Array(
                    identities, identity => new JsonObject { ["scheme"] = identity.Scheme, ["user"] = identity.User }));
        });
}
