using System.Net;
using Orleans;
using Orleans.Runtime;
using Quoll.Client;
using Quoll.Orleans;
using Quoll.Tests.Docs;
using ErrorCode = Quoll.Protocol.ErrorCode;
using OpCode = Quoll.Protocol.OpCode;

namespace Quoll.Integrations.Tests;

/// <summary>The contract of Orleans' membership table.</summary>
public sealed class SiloTableTests : SnippetHost
{
    private const string FirstRow = "/shop/127.0.0.1:1@7";
    private static readonly DateTime Noon = new(2026, 1, 1, 12, 0, 0, DateTimeKind.Utc);

    [Fact]
    public async Task Another_silo_reads_every_field_of_a_row()
    {
        var silo = Silo(1);
        silo.AddSuspector(SiloAddress.New(IPAddress.IPv6Loopback, 2, 3), Noon.AddTicks(1));
        await OpenAsync(silo);
        var other = await OpenAsync();

        var read = await other.ReadRow(silo.SiloAddress);
        Assert.Equal(1, read.Version.Version);
        Assert.Equal(silo.ToFullString(), Assert.Single(read.Members).Item1.ToFullString());
        Assert.Equal(silo.SuspectTimes, read.Members[0].Item1.SuspectTimes);
        Assert.Empty((await other.ReadRow(Silo(2).SiloAddress)).Members);
    }

    [Fact]
    public async Task Outdated_versions_repeated_rows_and_missing_rows_change_nothing()
    {
        var table = await OpenAsync(Silo(1, SiloStatus.Joining));
        var old = await table.ReadAll();
        Assert.True(await table.UpdateRow(Silo(1), old.Members[0].Item2, old.Version.Next()));
        var now = await table.ReadAll();

        Assert.False(await table.InsertRow(Silo(2), old.Version.Next()));
        Assert.False(await table.InsertRow(Silo(1, SiloStatus.Dead), now.Version.Next()));
        Assert.False(await table.UpdateRow(Silo(1, SiloStatus.Dead), now.Members[0].Item2, old.Version.Next()));
        Assert.False(await table.UpdateRow(Silo(1, SiloStatus.Dead), old.Members[0].Item2, now.Version.Next()));
        Assert.False(await table.UpdateRow(Silo(2), now.Members[0].Item2, now.Version.Next()));

        var after = await table.ReadAll();
        Assert.Equal((2, SiloStatus.Active), (after.Version.Version, Assert.Single(after.Members).Item1.Status));
    }

    [Fact]
    public async Task A_heartbeat_does_not_outdate_a_read()
    {
        var table = await OpenAsync(Silo(1));
        var before = await table.ReadAll();
        await table.UpdateIAmAlive(new MembershipEntry { SiloAddress = Silo(1).SiloAddress, IAmAliveTime = Noon.AddHours(1) });

        var beating = (await table.ReadAll()).Members[0].Item1;
        Assert.Equal((Noon.AddHours(1), SiloStatus.Active), (beating.IAmAliveTime, beating.Status));
        Assert.True(await table.UpdateRow(Silo(1, SiloStatus.Dead), before.Members[0].Item2, before.Version.Next()));
    }

    [Fact]
    public async Task While_silos_join_every_read_has_exactly_the_rows_of_its_version()
    {
        var tables = await Task.WhenAll(Enumerable.Range(0, 12).Select(_ => OpenAsync()));
        await Task.WhenAll(tables.Select((table, i) => Task.Run(async () =>
        {
            MembershipTableData read;
            do
            {
                read = await table.ReadAll();
                Assert.Equal(read.Version.Version, read.Members.Count);
            }
            while (!await table.InsertRow(Silo(i + 1), read.Version.Next()));
        })));
        Assert.Equal(12, (await tables[0].ReadAll()).Members.Count);
    }

    [Fact]
    public async Task A_lost_answer_is_an_exception_and_not_a_refusal()
    {
        var table = await OpenAsync();
        var version = (await table.ReadAll()).Version;
        LoseNextAnswerTo(OpCode.Multi);
        await Assert.ThrowsAsync<ConnectionLossException>(() => table.InsertRow(Silo(1), version.Next()));
        Assert.Single((await table.ReadAll()).Members);
    }

    [Fact]
    public async Task Cleaning_removes_only_silos_that_were_dead_before_the_time()
    {
        var lately = Silo(4, SiloStatus.Dead);
        lately.AddSuspector(Silo(1).SiloAddress, Noon.AddHours(1));
        var table = await OpenAsync(Silo(1), Silo(2, SiloStatus.Joining), Silo(3, SiloStatus.Dead), lately);

        await table.CleanupDefunctSiloEntries(new DateTimeOffset(Noon.AddHours(1)).ToOffset(TimeSpan.FromHours(5)));
        Assert.Equal([1, 2, 4], (await table.ReadAll()).Members.Select(row => row.Item1.SiloAddress.Endpoint.Port).Order());
    }

    [Fact]
    public async Task A_table_deletes_only_its_own_cluster_and_a_deleted_table_is_an_error()
    {
        var table = await OpenAsync(Silo(1));
        await Assert.ThrowsAsync<ArgumentException>(() => table.DeleteMembershipTableEntries("other"));
        Assert.Single((await table.ReadAll()).Members);

        await table.DeleteMembershipTableEntries("shop");
        await table.DeleteMembershipTableEntries("shop");
        await Assert.ThrowsAsync<NoNodeException>(table.ReadAll);
    }

    [Theory]
    [InlineData("")]
    [InlineData("null")]
    [InlineData("{}")]
    [InlineData("""{"SiloAddress":{"SiloAddress":"nowhere"}}""")]
    public async Task A_damaged_row_is_named(string data)
    {
        var table = await OpenAsync(Silo(1));
        await Connect().SetAsync(FirstRow, data);
        Assert.StartsWith(FirstRow, (await Assert.ThrowsAsync<InvalidDataException>(table.ReadAll)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_row_that_may_not_be_read_is_not_taken_for_missing()
    {
        var table = await OpenAsync(Silo(1));
        var owner = Connect();
        await owner.AddAuthAsync(Credential.Digest("bob", "secret"));
        await owner.SetAclAsync(FirstRow, AclEntry.Creator);
        Assert.Equal(ErrorCode.NoAuth, (await Assert.ThrowsAsync<ZooKeeperException>(table.ReadAll)).Error);
    }

    [Fact]
    public async Task Gateways_are_the_active_silos_with_a_port_for_clients()
    {
        var gateways = new GatewayList(new SiloTable(Connect(), "shop"), TimeSpan.FromMinutes(1));
        Assert.Empty(await gateways.GetGateways());

        var closed = Silo(3);
        closed.ProxyPort = 0;
        await OpenAsync(Silo(1), Silo(2, SiloStatus.Joining), closed);
        Assert.Equal([new Uri("gwy.tcp://127.0.0.1:30001/7")], await gateways.GetGateways());
    }

    private async Task<SiloTable> OpenAsync(params MembershipEntry[] silos)
    {
        var table = new SiloTable(Connect(), "shop");
        await table.InitializeMembershipTable(tryInitTableVersion: true);
        foreach (var silo in silos)
            Assert.True(await table.InsertRow(silo, (await table.ReadAll()).Version.Next()));
        return table;
    }

    private static MembershipEntry Silo(int port, SiloStatus status = SiloStatus.Active) => new()
    {
        SiloAddress = SiloAddress.New(IPAddress.Loopback, port, 7),
        Status = status,
        ProxyPort = 30000 + port,
        HostName = "host",
        SiloName = $"silo-{port}",
        RoleName = "role",
        UpdateZone = 2,
        FaultZone = 3,
        StartTime = Noon.AddDays(-1),
        IAmAliveTime = Noon,
    };
}
