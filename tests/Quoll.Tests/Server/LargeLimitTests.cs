using Quoll.Core.Zab;
using Quoll.Protocol;
using Quoll.Server.Config;
using Quoll.Tests.Server.Clients;
using Quoll.Tests.Server.Config;
using Quoll.Tools.Backups;

namespace Quoll.Tests.Server;

/// <summary>An operator sets a limit, such as <c>jute.maxbuffer</c>, to a huge value, to be rid of it.</summary>
public sealed class LargeLimitTests : ConfigScratch
{
    private const int Gigabyte = 1 << 30;

    [Theory]
    [InlineData("jute.maxbuffer=1073741824")]
    [InlineData("jute.maxbuffer=2147483647")]
    [InlineData("jute.maxbuffer=1000000000", "jute.maxbuffer.extrasize=2147483647")]
    public void The_longest_record_and_its_headers_fit_into_a_buffer_that_grows_by_doubling(params string[] lines)
    {
        const int Headers = 512 * 1024;
        var limits = Good(lines).Limits;

        Assert.InRange(limits.MaxFrame, 1_000_000_000, limits.MaxTxn);
        Assert.InRange(limits.MaxTxn, 1_000_000_000, Gigabyte - Headers);
    }

    [Fact]
    public void Backups_and_tools_read_every_transaction_that_a_server_can_write() =>
        Assert.InRange(Good("jute.maxbuffer=2147483647").Limits.MaxTxn, 0, BackupSource.MaxTxn);

    [Fact]
    public void The_times_for_joining_and_following_a_leader_fit_into_milliseconds()
    {
        var options = PeerSettings.Of(Good("tickTime=2000", "initLimit=2000000", "syncLimit=2147483647"));

        foreach (var ticks in (long[])[options.InitLimit, options.SyncLimit])
            Assert.InRange(ticks * options.TickTime, TimeSpan.FromDays(1).TotalMilliseconds, int.MaxValue / 2);
    }

    [Fact]
    public void A_server_waits_for_the_rest_of_another_servers_packet()
    {
        var begun = new Bytes().Int(2).Long(1).Int(100).ToArray();

        Assert.Null(Introduction.FaultIn(begun, int.MaxValue));
    }

    [Fact]
    public async Task A_client_that_announces_the_longest_frame_does_not_end_the_server()
    {
        using var host = new LoopHost(maxFrame: int.MaxValue);
        var client = host.Connect();
        await client.ShakeHandsAsync();

        await client.SendAsync(new Bytes().Int(int.MaxValue).Int(1).Int((int)OpCode.Create).ToArray());

        Assert.Empty(host.Failures);
        var other = host.Connect();
        await other.ShakeHandsAsync();
        Assert.Equal(ErrorCode.Ok, (await other.CallAsync(Ask.Create("/a"))).Error);
    }
}
