using System.Net.Security;
using Quoll.Client;
using Quoll.Client.Session;
using Quoll.Testing;
using Quoll.Tests.Testing;

namespace Quoll.Tests.Client;

public sealed class FailedConnectionTests
{
    [Fact]
    public async Task The_programs_options_for_TLS_stay_as_they_are()
    {
        var (shared, sent) = (new SslClientAuthenticationOptions(), new MemoryStream());
        var options = new ZooKeeperClientOptions
        {
            ConnectionString = "zk1",
            Tls = () => shared,
            Connect = (_, _, _) => new(sent),
        };

        await Assert.ThrowsAsync<IOException>(
            () => ServerDialer.DialAsync(options, new("zk1.org", 1), default).AsTask());

        Assert.Null(shared.TargetHost);
        Assert.True(sent.ToArray().AsSpan().IndexOf("zk1.org"u8) > 0);
    }

    [Fact]
    public async Task A_request_that_times_out_says_why_connections_fail()
    {
        var clock = new TestClock();
        await using var zk = await Ensembles.StartAsync(new TestEnsembleOptions { TimeProvider = clock });
        await using var client = zk.CreateClient(
            options => options with { Connect = (_, _, _) => throw new IOException("no route") });

        var read = client.ExistsAsync("/").AsTask();
        clock.Advance(TimeSpan.FromSeconds(16));

        Assert.Contains("no route", (await Assert.ThrowsAsync<RequestTimeoutException>(() => read)).Message);
    }
}
