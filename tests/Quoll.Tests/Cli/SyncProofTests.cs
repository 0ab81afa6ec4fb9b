using Quoll.Cli.Members;
using Quoll.Tools.Survey;

namespace Quoll.Tests.Cli;

/// <summary>Whether a server follows the program's own ensemble, which is at zxid 100 before the proof.</summary>
public sealed class SyncProofTests
{
    private long _zxid = 100;
    private int _pauses;

    [Fact]
    public async Task A_server_that_applies_each_transaction_is_in_sync() => Assert.Null(await LagAsync(() => _zxid));

    [Fact]
    public async Task A_server_may_apply_each_transaction_late() =>
        Assert.Null(await LagAsync(() => Math.Min(_zxid, 100 + (_pauses / 10))));

    [Fact]
    public async Task Other_clients_may_write_meanwhile() => Assert.Null(await LagAsync(() => _zxid += 50));

    [Theory]
    [InlineData(1)]
    [InlineData(100)]
    [InlineData(101)]
    [InlineData(102)]
    [InlineData(103)]
    [InlineData(1L << 32)]
    public async Task A_server_of_another_ensemble_is_not_in_sync_whatever_its_zxid_is(long zxid) =>
        Assert.EndsWith("belongs to another ensemble", await LagAsync(() => zxid), StringComparison.Ordinal);

    [Fact]
    public async Task A_server_of_another_ensemble_that_overtakes_this_one_is_not_in_sync()
    {
        var other = 94L;

        Assert.EndsWith("belongs to another ensemble", await LagAsync(() => other += 7), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_server_without_a_lease_is_not_in_sync() =>
        Assert.Equal("b is not serving clients", await LagAsync(() => _zxid, "\nLease: ended"));

    [Fact]
    public async Task A_server_whose_log_lacks_what_it_has_applied_is_not_in_sync() => Assert.Equal(
        "the disk of b is slow, and lacks the latest transactions", await LagAsync(() => _zxid, "\nLogged: 0x64"));

    private async Task<string?> LagAsync(Func<long> zxid, string moreLines = "")
    {
        var proof = new SyncProof(
            () => Task.FromResult(++_zxid),
            server => Task.FromResult(SurveyedServer.Parse(server, $"Zxid: 0x{zxid():x}\nMode: follower{moreLines}")),
            () => Task.FromResult(++_pauses));
        return (await proof.LagsAsync(["b"])).GetValueOrDefault("b");
    }
}
