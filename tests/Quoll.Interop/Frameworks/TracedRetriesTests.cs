namespace Quoll.Interop.Frameworks;

/// <summary>OpenTelemetry's SDK and a pipeline of Polly.</summary>
public sealed class TracedRetriesTests() : RunningSamples(ShortSessions)
{
    [Fact]
    public async Task A_change_is_repeated_at_another_server_and_the_spans_name_both_servers()
    {
        var program = Start("TracedRetries", Ensemble.Addresses);
        program.Send("first");
        var stored = await program.ExpectAsync(line => line.StartsWith("Stored 'first'", StringComparison.Ordinal));
        var used = Ensemble.Servers.Single(server => stored.EndsWith(server.Address, StringComparison.Ordinal));

        // The suspended server receives the change and never answers.
        used.Suspend();
        program.Send("second");
        await program.ExpectAsync(line => line.Trim() == "error.type: ConnectionLoss");
        used.Kill();
        var said = (await program.FinishAsync()).Select(line => line.Trim()).ToList();

        await Client.SyncAsync();
        Assert.Equal("second", (await Client.GetAsync("/status")).Text);
        Assert.Contains($"server.port: {used.Port}", said);
        Assert.Contains(Ensemble.Running, server => said.Contains($"server.port: {server.Port}"));
        Assert.Contains("zookeeper.path: /status", said);
        Assert.Contains(said, line => line.StartsWith("Metric Name: db.client.operation.duration", StringComparison.Ordinal));
    }
}
