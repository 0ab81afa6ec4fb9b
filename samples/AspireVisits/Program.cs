using OpenTelemetry;
using Quoll.Client;
using Quoll.Recipes;

// Counts visits. The sample AspireHost starts this service and its server.
var builder = WebApplication.CreateBuilder(args);
builder.AddZooKeeperClient("zookeeper");
if (builder.Configuration["OTEL_EXPORTER_OTLP_ENDPOINT"] is not null)
    builder.Services.AddOpenTelemetry().UseOtlpExporter();

var app = builder.Build();
var visits = new DistributedCounter(app.Services.GetRequiredService<ZooKeeperClient>(), "/visits");
app.MapHealthChecks("/health");
app.MapGet("/", (CancellationToken stop) => visits.AddAsync(1, stop));
await app.RunAsync();
