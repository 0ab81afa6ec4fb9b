using System.Net;
using Microsoft.AspNetCore.Connections;
using Quoll.Core;
using Quoll.Core.Quorum;
using Quoll.Server.Config;
using Quoll.Server.Peers;
using Quoll.Server.Ports;

namespace Quoll.Tests.Server.Peers;

/// <summary>The addresses that server 3, at 10.0.0.3, accepts from others. No test opens a socket.</summary>
public sealed class ReportedAddressesTests
{
    private static readonly Instant Now = default(Instant) + 1;

    private readonly ReportedAddresses _reported = new(3, new MemberList(new QuorumSettings
    {
        Ensemble = EnsembleConfig.Parse("server.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2\nserver.4=10.0.0.4:1:2"),
    }));

    [Theory]
    [InlineData("10.0.0.1", "::ffff:10.0.0.1")]
    [InlineData("fd00::1", "fd00::1")]
    public void An_address_is_used_until_its_connection_closes(string own, string source)
    {
        var (connection, before) = (From(source), _reported.HintsFor(1, Now));

        _reported.OnNotification(connection, Report(1, own), Now);

        Assert.True(before.Outdated.IsCancellationRequested);
        Assert.Equal(own, Preferred(1, ReportedAddresses.Lifetime));
        Assert.Equal([IPAddress.Parse(own)], _reported.HintsFor(2, Now).Taken);
        _reported.OnClosed(1, connection);
        Assert.Null(Preferred(1));
        Assert.Empty(_reported.HintsFor(2, Now).Taken);
    }

    [Theory]
    [InlineData(1, "172.17.0.2", "10.0.0.1")]   // NAT
    [InlineData(1, "10.0.0.1", "127.0.0.6")]   // a sidecar
    [InlineData(1, "127.0.0.1", "127.0.0.1")]   // a tunnel at each end
    [InlineData(1, "::", "10.0.0.1")]   // it listens at another interface
    [InlineData(9, "10.0.0.9", "10.0.0.9")]   // not a member
    public void Only_a_member_that_is_connected_directly_is_believed(long sender, string own, string source)
    {
        Assert.False(_reported.OnKnock(From(source), Report(sender, own), From("10.0.0.77"), Now));
        Assert.Empty(_reported.OnNotification(From(source), Report(sender, own, (2, "10.0.0.2")), Now));

        Assert.Null(Preferred(sender));
        Assert.Null(Preferred(2));
    }

    [Fact]
    public void The_address_of_a_third_server_expires_is_not_passed_on_and_replaces_no_configured_address()
    {
        var report = Report(1, "10.0.0.1", (2, "10.0.0.2"), (3, "10.0.0.7"), (4, "10.0.0.8"), (9, "10.0.0.9"));

        Assert.Equal([2L], _reported.OnNotification(From("10.0.0.1"), report, Now));

        Assert.Equal("10.0.0.2", Preferred(2));
        Assert.Null(Preferred(2, ReportedAddresses.Lifetime));
        Assert.Equal(1, Assert.Single(_reported.ReportFor(From("10.0.0.4"))!.Others).Server);
    }

    [Fact]
    public void Only_the_server_itself_replaces_the_address_of_its_connection()
    {
        var old = From("10.0.0.2");
        _reported.OnNotification(old, Report(2, "10.0.0.2"), Now);

        Assert.Empty(_reported.OnNotification(From("10.0.0.1"), Report(1, "10.0.0.1", (2, "10.0.0.7")), Now));
        Assert.False(_reported.OnKnock(From("10.0.0.2"), Report(2, "10.0.0.2"), From("10.0.0.2"), Now));
        for (var knocks = 0; knocks < 2; knocks++)
            Assert.True(_reported.OnKnock(From("10.0.0.8"), Report(2, "10.0.0.8"), From("10.0.0.2"), Now));
        _reported.OnClosed(2, old);

        Assert.Equal("10.0.0.8", Preferred(2));
    }

    [Theory]
    [InlineData("0.0.0.0", "10.0.0.3")]
    [InlineData("10.0.0.3", "10.0.0.3")]
    [InlineData("10.1.0.3", "::")]
    public void A_server_reports_only_an_address_at_which_it_listens(string bound, string reported)
    {
        _reported.OwnPorts = [new Port(PortKind.Elections, IPAddress.Parse(bound), 2)];

        Assert.Equal(reported, $"{_reported.ReportFor(From("10.0.0.1"))!.Own}");
    }

    [Fact]
    public void A_truncated_report_is_ignored()
    {
        var bytes = Report(1, "10.0.0.1", (2, "10.0.0.2")).ToBytes();

        Assert.All(
            Enumerable.Range(0, bytes.Length).Except([AddressReport.MinLength]),
            length => Assert.Null(AddressReport.Read(bytes.AsSpan(0, length))));
    }

    private static DefaultConnectionContext From(string source) => new()
    {
        LocalEndPoint = IPEndPoint.Parse("10.0.0.3:2"),
        RemoteEndPoint = new IPEndPoint(IPAddress.Parse(source), 40_000),
    };

    private static AddressReport Report(long sender, string own, params (long Server, string Address)[] others)
    {
        var rows = Array.ConvertAll(others, row => (row.Server, IPAddress.Parse(row.Address)));
        return AddressReport.Read(new AddressReport(sender, IPAddress.Parse(own), rows).ToBytes())!;
    }

    private string? Preferred(long server, int after = 0) =>
        _reported.HintsFor(server, Now + after).Preferred?.ToString();
}
