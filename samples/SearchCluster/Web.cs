using System.Text.Json;
using Polly.Timeout;

namespace Quoll.Samples.SearchCluster;

/// <summary>What the three roles share: a web server, its health, and calls with retries.</summary>
internal static class Web
{
    public static WebApplicationBuilder CreateBuilder(SampleRun run, string port = "0")
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders().AddSimpleConsole().AddFilter(_ => false).AddFilter("Quoll", LogLevel.Warning);
        builder.WebHost.UseUrls(builder.Configuration["Urls"] ?? $"http://127.0.0.1:{port}");

        // Variables such as ZooKeeper__Tls add the settings for a secure ensemble.
        builder.Services.AddZooKeeper(builder.Configuration.GetSection("ZooKeeper")).AddZooKeeper(settings =>
            (settings.ConnectionString, settings.SessionTimeout) = (run.ConnectionString, run.SessionTimeout));
        return builder;
    }

    /// <summary>Builds a host with probes. A master or an index server steps aside while its check fails.</summary>
    public static WebApplication BuildServer(this WebApplicationBuilder builder)
    {
        var faults = new Faults();
        builder.Services.AddHealthChecks().AddCheck("faults", faults, tags: ["ready"]).StepAsideWhenUnhealthy();
        var app = builder.Build();
        faults.Map(app);
        app.MapHealthChecks("/health", new() { Predicate = check => check.Tags.Contains("ready") });
        app.MapHealthChecks("/alive", new() { Predicate = _ => false });
        return app;
    }

    /// <summary>Adds an HTTP client that calls services by name.</summary>
    public static void AddCaller(this IServiceCollection services, TimeSpan eachTry, TimeSpan total)
    {
        var http = services.AddZooKeeperServiceDiscovery().AddHttpClient("");
        http.AddFailover(eachTry, total);

        // A dead machine refuses no connection, and DNS may be slow to fail for a name without instances.
        http.UseSocketsHttpHandler((handler, _) => handler.ConnectTimeout = TimeSpan.FromSeconds(1));
    }

    /// <summary>Returns null if no instance has answered in time.</summary>
    public static async Task<T?> TryGetAsync<T>(this HttpClient http, string uri, CancellationToken aborted)
        where T : class
    {
        try
        {
            return await http.GetFromJsonAsync<T>(uri, aborted);
        }
        catch (Exception e) when (e is TimeoutRejectedException or HttpRequestException or IOException or JsonException)
        {
            Console.WriteLine($"no answer from {new Uri(uri).Host}: {e.Message}");
            return null;
        }
    }
}
