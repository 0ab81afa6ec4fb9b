using System.CommandLine;
using System.Text.Json.Nodes;
using Quoll.Admin.Shapes;
using Quoll.Client;
using Quoll.Protocol;

namespace Quoll.Cli;

/// <summary>Commands for quotas, which are znodes below <c>/zookeeper/quota</c>.</summary>
internal static class QuotaCommands
{
    private const string Root = "/zookeeper/quota";

    /// <summary>The limits in the order of the options -n, -b, -N and -B.</summary>
    private static readonly string[] Keys = ["count", "bytes", "countHardLimit", "byteHardLimit"];

    public static IEnumerable<Command> All(ShellContext shell) => [List(shell), Set(shell), Delete(shell)];

    private static Command List(ShellContext shell)
    {
        var path = ShellCommands.Path(shell);
        return shell.Define("listquota", "Show a znode's quota and its current use.\nquoll listquota /app", async invocation =>
        {
            var (client, at, named) = await FromTopAsync(invocation, path);
            if (await client.TryGetAsync(Limits(at), invocation.Stop) is not { } limits)
            {
                invocation.Show($"absolute path is {Limits(at)}\nquota for {named} does not exist.", "", () => null);
                return;
            }

            var (quota, used) = (QuotaText.Parse(limits.Data), QuotaText.Parse((await client.GetAsync(Stats(at), invocation.Stop)).Data));
            invocation.Show(
                $"absolute path is {Limits(at)}", $"Output quota for {named} {quota}\nOutput stat for {named} {used}",
                () => new JsonObject { ["quota"] = ToJson(quota), ["stat"] = ToJson(used) });
        }, path);
    }

    private static Command Set(ShellContext shell)
    {
        var path = ShellCommands.Path(shell);
        Option<long>[] limits =
        [
            Limit("-n", "Soft"), SizeOption.Create("-b", "Soft limit on the number of bytes."),
            Limit("-N", "Hard"), SizeOption.Create("-B", "Hard limit on the number of bytes."),
        ];
        return shell.Define("setquota", "Limit the znodes or bytes below a path.\nquoll setquota -N 10000 /app", async invocation =>
        {
            var (client, at, named) = await FromTopAsync(invocation, path);
            if (at.StartsWith(Root, StringComparison.Ordinal))
                throw new UsageException($"cannot set a quota under the path: {Root}");
            var given = limits.Zip(Keys).Where(each => invocation.Parsed.GetResult(each.First) is { Implicit: false }).ToList();
            if (given.Count == 0)
                throw new UsageException("A limit is missing: -n, -b, -N or -B.");
            if (await client.ExistsAsync(at, invocation.Stop) is null)
                throw new ShellException($"{named} does not exist.");
            await CheckOthersAsync(client, at, invocation.Stop);
            var existing = await client.TryGetAsync(Limits(at), invocation.Stop);
            var quota = existing is { } znode ? QuotaText.Parse(znode.Data) : new QuotaText();
            foreach (var (option, key) in given)
                quota[key] = invocation.Get(option);
            if (existing is null)
            {
                await Copying.CreateParentsAsync(client, Limits(at), invocation.Stop);
                await client.CreateAsync(Limits(at), Write(quota), cancellationToken: invocation.Stop);
                var nothing = new QuotaText { ["count"] = 0, ["bytes"] = 0 }.ToBytes();
                await client.TryCreateAsync(Stats(at), nothing, default, invocation.Stop);
            }
            else
            {
                await client.SetAsync(Limits(at), Write(quota), existing.Value.Stat.Version, invocation.Stop);
            }

            if (given.Exists(each => each.Second.EndsWith("HardLimit", StringComparison.Ordinal)) && !shell.IsZkCli)
                await WarnUnlessEnforcedAsync(invocation, client);
        }, [path, .. limits]);
    }

    private static Command Delete(ShellContext shell)
    {
        var path = ShellCommands.Path(shell);
        Option<bool>[] limits =
            [Flag("-n", "soft znode"), Flag("-b", "soft byte"), Flag("-N", "hard znode"), Flag("-B", "hard byte")];
        return shell.Define("delquota", "Remove a znode's quota, or some of its limits.\nquoll delquota -n /app", async invocation =>
        {
            var (client, at, named) = await FromTopAsync(invocation, path);
            if (await client.TryGetAsync(Limits(at), invocation.Stop) is not { } znode)
            {
                invocation.Show(() => $"Quota does not exist for {named}", () => null);
                return;
            }

            var given = limits.Zip(Keys).Where(each => invocation.Get(each.First)).ToList();
            if (given.Count == 0)
            {
                await RemoveAsync(client, at, invocation.Stop);
                return;
            }

            var quota = QuotaText.Parse(znode.Data);
            foreach (var (_, key) in given)
                quota[key] = -1;
            await client.SetAsync(Limits(at), Write(quota), znode.Stat.Version, invocation.Stop);
        }, [path, .. limits]);
    }

    // Apache's server does not report the key, and Quoll's does so only to operators. Both cases get no warning.
    private static async Task WarnUnlessEnforcedAsync(Invocation invocation, ZooKeeperClient client)
    {
        if (client.State.Server is not { } server)
            return;
        await using var survey = new ShellSurvey(invocation);
        var asked = await survey.Questions.AskStateAsync(server, invocation.Stop);
        var (own, _) = await survey.Questions.ViewAsync(
            asked, "servers?", PeerJson.Default.SettingsAnswer, invocation.Stop);
        if (own?.Settings.Any(setting => setting is { Key: "enforceQuota", Value: "false" }) == true)
        {
            invocation.Console.Note(
                $"Warning: {server} does not enforce hard limits. Set enforceQuota=true on all servers.");
        }
    }

    // Servers read only the quotas below their own /zookeeper, whatever the root of the connection string is.
    private static async Task<(ZooKeeperClient Client, string FullPath, string Named)> FromTopAsync(
        Invocation invocation, Argument<string> path)
    {
        var (client, at) = (await invocation.ConnectAsync(), invocation.Get(path));
        return (client.WithoutRoot, at == "/" && client.Root.Length > 0 ? client.Root : client.Root + at, at);
    }

    // Also deletes the parents that existed only for this quota.
    private static async Task RemoveAsync(ZooKeeperClient client, string path, CancellationToken stop)
    {
        await client.TryDeleteAsync(Limits(path), cancellationToken: stop);
        await client.TryDeleteAsync(Stats(path), cancellationToken: stop);
        for (var at = Root + path; at.Length > Root.Length; at = at[..at.LastIndexOf('/')])
        {
            if (await client.ExistsAsync(at, stop) is { NumChildren: > 0 })
                break;
            await client.TryDeleteAsync(at, cancellationToken: stop);
        }
    }

    // A path from the root to a leaf may have only one quota.
    private static async Task CheckOthersAsync(ZooKeeperClient client, string path, CancellationToken stop)
    {
        for (var slash = path.IndexOf('/', 1); slash > 0; slash = path.IndexOf('/', slash + 1))
        {
            if (await client.ExistsAsync(Limits(path[..slash]), stop) is not null)
                throw new ShellException($"{path} has a parent {path[..slash]} which has a quota");
        }

        if (await client.ExistsAsync(Root + path, stop) is null)
            return;
        await foreach (var visited in Subtree.WalkAsync(client, Root + path, SubtreeParts.None, stop))
        {
            if (visited.Depth > 0 && visited.Children.Contains("zookeeper_limits"))
                throw new ShellException($"{path} has a child {visited.Path[Root.Length..]} which has a quota");
        }
    }

    private static JsonObject ToJson(QuotaText quota) =>
        new(quota.Values.Select(value => KeyValuePair.Create(value.Key, (JsonNode?)value.Value)));

    // With the limits that are not set, as zkCli does.
    private static byte[] Write(QuotaText quota)
    {
        foreach (var key in Keys)
            quota[key] = quota[key];
        return quota.ToBytes();
    }

    private static Option<long> Limit(string name, string what) =>
        new(name) { Description = $"{what} limit on the number of znodes.", HelpName = "limit" };

    private static Option<bool> Flag(string name, string what) =>
        new(name) { Description = $"Remove only the {what} limit." };

    private static string Limits(string path) => $"{Root}{path}/zookeeper_limits";

    private static string Stats(string path) => $"{Root}{path}/zookeeper_stats";
}
