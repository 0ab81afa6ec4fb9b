using Quoll.Core;
using Quoll.Protocol;

namespace Quoll.Tests.Core.Requests;

/// <summary>The leader deletes a persistent znode only while it has the signature of a lock's path.</summary>
public sealed class SignedPathTests
{
    private const int Interval = 1_000;
    private static readonly AclLine Open = new((int)Permissions.All, "world", "anyone");

    private static readonly Dictionary<string, Ask[]> Writes = new()
    {
        ["data"] = [Ask.SetData("/lock", "data")],
        ["empty data"] = [Ask.SetData("/lock", "")],
        ["a cleared note"] = [Ask.SetData("/lock", "note"), Ask.SetData("/lock", "")],
        ["the same ACL"] = [Ask.SetAcl("/lock", -1, Open)],
        ["a child"] = [Ask.Create("/lock/child")],
        ["a replacement"] = [Ask.Multi(Ask.Delete("/lock"), Ask.Create("/lock"))],
        ["a newer path"] = [Ask.Delete("/lock"), Sign("/lock")],
    };

    private readonly PeerDriver _driver = new(new PeerOptions { ContainerCheckInterval = Interval });
    private readonly TestClient _client;

    public SignedPathTests() => _client = _driver.Connect(timeout: 40_000);

    public static MatrixTheoryData<string, bool> WritesAndRaces => new(Writes.Keys, [false, true]);

    [Fact]
    public void A_signed_path_goes_after_its_last_child_or_a_minute_without_one()
    {
        Use("/used");
        _client.Do(Sign("/fresh"));

        Pass(2 * Interval);
        Assert.Equal((false, true), (_client.Sees("/used"), _client.Sees("/fresh")));
        Pass(SignedPath.MaxNeverUsed);

        Assert.False(_client.Sees("/fresh"));
    }

    [Theory]
    [MemberData(nameof(WritesAndRaces))]
    public void A_write_keeps_the_path_also_if_it_is_only_proposed(string write, bool isUnderWay)
    {
        Use("/lock");
        Use("/other");

        foreach (var ask in Writes[write])
            _client.Send(ask);
        if (!isUnderWay)
            _driver.SyncAll();
        Pass(2 * Interval);

        Assert.Equal((true, false), (_client.Sees("/lock"), _client.Sees("/other")));
    }

    [Fact]
    public void Similar_znodes_of_other_programs_stay()
    {
        Dictionary<string, Ask[]> others = new()
        {
            ["/apart"] = [Ask.Create("/apart"), .. Enumerable.Repeat(Ask.SetData("/apart", ""), 3)],
            ["/two"] = [Ask.Multi([Ask.Create("/two"), .. Enumerable.Repeat(Ask.SetData("/two", ""), 2)])],
            ["/four"] = [Ask.Multi([Ask.Create("/four"), .. Enumerable.Repeat(Ask.SetData("/four", ""), 4)])],
            ["/data"] = [Ask.Multi([Ask.Create("/data"), .. Enumerable.Repeat(Ask.SetData("/data", "x"), 3)])],
        };
        foreach (var (path, asks) in others)
            Array.ForEach([.. asks, Ask.Create($"{path}/child"), Ask.Delete($"{path}/child")], ask => _client.Do(ask));

        Pass(2 * SignedPath.MaxNeverUsed);

        Assert.All(others.Keys, path => Assert.True(_client.Sees(path)));
    }

    [Fact]
    public void A_server_finds_the_signed_paths_again_in_its_log()
    {
        Use("/lock");
        Use("/written");
        _client.Do(Ask.SetData("/written", ""));

        var tree = _driver.Replay().Database.Tree;

        Assert.Equal(tree.Find("/lock"u8), tree.Owned.FirstContainer);
        Assert.Equal(0, tree.BranchOf(tree.Owned.FirstContainer).NextOwned);
    }

    [Theory]
    [InlineData(SignedPath.IsSigned, "/signed")]
    [InlineData(SignedPath.HasFirstAcl, "/signed /plain")]
    [InlineData(SignedPath.IsPersistent, "/signed /plain /changed")]
    public void A_question_is_affirmed_only_for_its_znodes(int question, string expected)
    {
        Array.ForEach(
            [
                Sign("/signed"), Ask.Create("/plain"), Sign("/changed"), Ask.SetAcl("/changed", -1, Open),
                Ask.CreateContainer("/container"), Ask.Create("/ephemeral", "", CreateMode.Ephemeral),
            ],
            ask => _client.Do(ask));
        string[] paths = ["/signed", "/plain", "/changed", "/container", "/ephemeral"];

        foreach (var path in paths)
            _client.Call(Ask.Multi(Ask.Check(path, question), Ask.Create($"{path}-yes")));

        Assert.Equal(expected, string.Join(' ', paths.Where(path => _client.Sees($"{path}-yes"))));
    }

    private static Ask Sign(string path) => Ask.Multi(
        [Ask.Create(path), .. Enumerable.Repeat(Ask.SetData(path, ""), 3), Ask.Check(path, SignedPath.IsSigned)]);

    private void Use(string path) =>
        Array.ForEach([Sign(path), Ask.Create($"{path}/own"), Ask.Delete($"{path}/own")], ask => _client.Do(ask));

    private void Pass(int milliseconds)
    {
        for (var left = milliseconds; left > 0; left -= 2 * Interval)
        {
            _driver.Pass(2 * Interval);
            _driver.SyncAll();
            _client.Do(Ask.Ping);
        }
    }
}
