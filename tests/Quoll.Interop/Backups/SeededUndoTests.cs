using System.Text;
using Quoll.Client;
using Quoll.Interop.Admin;
using Quoll.Interop.Servers;
using Quoll.Interop.Shell;
using Quoll.Protocol;

namespace Quoll.Interop.Backups;

/// <summary>
/// Deletes random trees and restores them in each way, while an anonymous client reads and takes sequence numbers.
/// Protected data begins with "secret".
/// </summary>
[Trait("server", "Quoll")]
public sealed class SeededUndoTests
{
    private static readonly AclEntry[] OfAnn = [new(Permissions.All, "digest", "ann:7RJfAeIvrl4zdj6sS2fXrQHDvHM=")];
    private readonly Dictionary<string, string> _tree = [];
    private readonly HashSet<string> _given = [];
    private ZooKeeperClient _ann = null!;
    private QuollShell _shell = null!;

    [Theory]
    [InlineData("restore", 10)]
    [InlineData("backup", 20)]
    [InlineData("console", 30)]
    [InlineData("import", 40)]
    [InlineData("cp", 50)]
    [InlineData("mv", 60)]
    public async Task No_protected_data_is_read_and_no_sequential_name_is_given_twice(string way, int firstSeed)
    {
        var port = LoopbackPorts.Free();
        await using var server = await ServerProcess.StartAsync(
            ServerKind.Quoll, "admin.enableServer=true", $"admin.serverPort={port}", "admin.console=write");
        using var api = new ApiPort(port) { User = "digest ann:secret" };
        using var home = new TempDirectory();
        await using var stranger = await ZooKeeperClient.ConnectAsync(server.Address);
        await using var ann = await ZooKeeperClient.ConnectAsync(server.Address);
        await ann.AddAuthAsync(Credential.Digest("ann", "secret"));
        (_ann, _shell) = (ann, new QuollShell(server.Address));
        await CreateAsync("/ann", isSecret: true, "The console admits only users whom an ACL names.");
        foreach (var seed in Enumerable.Range(firstSeed, 2))
        {
            var (random, root) = (new Random(seed), $"/tree{seed}");
            _tree.Clear();

            // Every other tree needs several transactions.
            await GrowAsync(random, root, depth: 3, padding: seed % 2 * 8000);
            var restore = await SaveAsync(way, root, server, api, home.File("saved"));
            foreach (var path in _tree.Keys.OrderDescending(StringComparer.Ordinal))
                await ann.DeleteAsync(path);

            // Applications create some znodes again, with data and ACLs of their own.
            var again = way is "cp" or "mv" ? [] : _tree.Keys.Take(random.Next(2, 8)).ToList();
            foreach (var path in again)
                await CreateAsync(path, !IsSecret(_tree[path]) && way is "restore" or "backup", "newer");
            var missing = _tree.Keys.Except(again).Where(path => way is "restore" or "backup" or "console" or "mv");
            await WatchAsync(stranger, restore(), [.. missing]);

            foreach (var (path, data) in _tree)
            {
                Assert.Equal(data, Encoding.UTF8.GetString((await ann.GetAsync(path)).Data));
                Assert.Equal(IsSecret(data) ? OfAnn : AclEntry.Open, (await ann.GetAclAsync(path)).Entries);
                await TakeNumberAsync(ann, path);
            }
        }
    }

    private static bool IsSecret(string data) => data.StartsWith("secret", StringComparison.Ordinal);

    private static async Task IfPossibleAsync(Func<Task> request)
    {
        var refusal = await Record.ExceptionAsync(request);
        Assert.True(refusal is null or NoNodeException or NoAuthException, refusal?.Message);
    }

    // Returns the function that restores the tree.
    private async Task<Func<Task>> SaveAsync(string way, string root, ServerProcess server, ApiPort api, string file)
    {
        if (way == "import")
        {
            await DoAsync("export", root, "-f", file);
            return () => DoAsync("import", root, "-f", file, "--overwrite");
        }

        if (way is "cp" or "mv")
        {
            var saved = $"{root}-saved";
            await DoAsync("cp", "-r", root, saved);
            return () => way == "cp" ? DoAsync("cp", "-r", saved, root) : DoAsync("mv", saved, root);
        }

        // The logs also have the numbers that were given out after the moment that is restored.
        var moment = (await _ann.CreateAsync($"{root}-moment")).Stat.Czxid;
        foreach (var path in _tree.Keys)
            await TakeNumberAsync(_ann, path);
        if (way == "backup")
            await DoAsync("backup", file, "--data", server.ConfigFile);
        var (source, since) = (way == "backup" ? file : server.ConfigFile, $"0x{moment:x}");
        if (way != "console")
            return () => DoAsync("restore", source, "--at", since, "--subtree", root, "--overwrite", "--yes");
        return async () =>
        {
            var until = (await api.GetAsync($"difference?below={root}&since={since}")).GetProperty("until").GetString();
            var plan = await api.SendAsync(HttpMethod.Post, $"restore{root}", new { since, until, dryRun = true });
            var done = await api.SendAsync(HttpMethod.Post, $"restore{root}", new { since, until });
            Assert.Equal(plan.GetProperty("plan").GetRawText(), done.GetProperty("plan").GetRawText());
        };
    }

    private async Task WatchAsync(ZooKeeperClient stranger, Task restoring, string[] numbered)
    {
        while (!restoring.IsCompleted)
        {
            await Task.WhenAll(_tree.Keys.Select(path => IfPossibleAsync(async () =>
            {
                if (await stranger.TryGetAsync(path) is not { } znode)
                    return;
                Assert.False(IsSecret(Encoding.UTF8.GetString(znode.Data)), $"{path} was readable");
                if (numbered.Contains(path))
                    await TakeNumberAsync(stranger, path);
            })));
        }

        await restoring;
    }

    private async Task GrowAsync(Random random, string path, int depth, int padding)
    {
        _tree[path] = await CreateAsync(path, random.Next(2) == 0, path.PadRight(padding));
        for (var count = random.Next(6); count > 0; count--)
            await TakeNumberAsync(_ann, path);
        for (var child = depth == 0 ? 0 : random.Next(2, 4); child > 0; child--)
        {
            var name = random.Next(2) == 0 ? $"{path}/plain{child}" : await TakeNumberAsync(_ann, path);
            await GrowAsync(random, name, depth - 1, padding);
        }
    }

    private async Task<string> CreateAsync(string path, bool isSecret, string text)
    {
        var data = isSecret ? $"secret {text}" : text;
        await _ann.CreateAsync(path, data, new CreateOptions { Acl = isSecret ? OfAnn : AclEntry.Open });
        return data;
    }

    private async Task<string> TakeNumberAsync(ZooKeeperClient client, string parent)
    {
        var path = (await client.CreateAsync($"{parent}/id-", default, CreateMode.EphemeralSequential)).Path;
        lock (_given)
            Assert.True(_given.Add(path), $"{path} was given twice");
        await client.DeleteAsync(path);
        return path;
    }

    private async Task DoAsync(params string[] words) =>
        await _shell.DoAsync([.. words, "--auth", "digest:ann:secret"]);
}
