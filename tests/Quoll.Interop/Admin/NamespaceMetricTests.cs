using Quoll.Interop.Crash;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Admin;

/// <summary>Reads and writes by namespace, beside Apache's server.</summary>
public sealed class NamespaceMetricTests
{
    private const int Exists = 3;
    private const int GetData = 4;
    private const int GetAcl = 6;
    private const int SetAcl = 7;
    private const int GetChildren = 8;
    private const int GetChildren2 = 12;
    private const int MultiRead = 22;
    private static readonly int[] Reads = [Exists, GetData, GetChildren, GetChildren2];
    private static readonly string[] Paths = ["/", "/team-a.b", "/app", "/app/größe", "/app/none", "/none"];

    [Fact, Trait("server", "Quoll")]
    public async Task The_same_steps_give_the_same_lines_in_mntr()
    {
        var expected = await LinesAfterStepsAsync(ServerKind.Apache);

        Assert.Equal(25, expected.Length);
        Assert.Equal(expected, await LinesAfterStepsAsync(ServerKind.Quoll));
    }

    [Theory, EachServer]
    public async Task Only_Quoll_escapes_bounds_and_hides_the_names(ServerKind kind)
    {
        await using var server = await ServerProcess.StartAsync(kind);
        using var session = await RawSession.OpenAsync(server.EndPoint);
        for (var i = 0; i < 110; i++)
            await session.CreateAsync($"/team:{i}", "");
        var open = await LinesAsync(server);
        await session.AskAsync(
            SetAcl, body => body.String("/").Int(1).Int(31).String("ip").String("127.0.0.1").Int(-1));
        var closed = await LinesAsync(server);

        var (name, sums) = kind == ServerKind.Quoll ? ("team_x003A_0", (100, 1)) : ("team:0", (110, 110));
        Assert.Contains($"zk_sum_{name}_write_per_namespace\t7", open);
        Assert.Equal(sums, (open.Length / 5, closed.Length / 5));
    }

    private static async Task<string[]> LinesAfterStepsAsync(ServerKind kind)
    {
        await using var server = await ServerProcess.StartAsync(kind);
        using var session = await RawSession.OpenAsync(server.EndPoint);
        await session.CreateAsync("/app", "data");
        await session.CreateAsync("/app", "fails");
        await session.CreateAsync("/app/größe", "äöü");
        await session.CreateAsync("/app/lock-", "ephemeral", flags: 3);
        await session.CreateBothAsync("/team-a.b", "/.gone");
        await session.CreateBothAsync("/app/fails", "/app");
        await session.SetAsync("/team-a.b", "more data", -1);
        await session.SetAsync("/", "no namespace", -1);
        await session.DeleteAsync("/.gone");
        foreach (var path in Paths)
        {
            foreach (var type in Reads)
                await session.AskAsync(type, body => body.String(path).Bool(false));
            await session.AskAsync(GetAcl, body => body.String(path));
            await session.AskAsync(MultiRead, body => body
                .Int(GetData).Bool(false).Int(-1).String(path).Bool(false)
                .Int(GetChildren).Bool(false).Int(-1).String(path).Bool(false)
                .Int(-1).Bool(true).Int(-1));
        }

        await session.DeleteAsync("/app/größe");
        await session.ChildrenAsync("/app");
        await session.CloseAsync();
        return await LinesAsync(server);
    }

    private static async Task<string[]> LinesAsync(ServerProcess server) =>
    [
        .. (await server.AskAsync("mntr")).Split('\n')
            .Where(line => line.Contains("_per_namespace\t", StringComparison.Ordinal)).Order(StringComparer.Ordinal),
    ];
}
