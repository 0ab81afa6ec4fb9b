using OpenTelemetry;
using OpenTelemetry.Metrics;
using OpenTelemetry.Trace;
using Polly;
using Quoll.Client;

// Stores each line that you type in a znode, and prints the spans. Stop a server in between.
using var traces = Sdk.CreateTracerProviderBuilder().AddZooKeeperInstrumentation().AddConsoleExporter().Build();
using var metrics = Sdk.CreateMeterProviderBuilder().AddZooKeeperInstrumentation().AddConsoleExporter().Build();

await using var client = await ZooKeeperClient.ConnectAsync(args is [var servers] ? servers : "127.0.0.1:2181");
var retries = new ResiliencePipelineBuilder().AddZooKeeperRetry(isIdempotent: true).Build();

while (Console.ReadLine() is { } line)
{
    await retries.ExecuteAsync(stop => client.PutAsync("/status", line, cancellationToken: stop));
    Console.WriteLine($"Stored '{line}' at {client.State.Server}");
}
