using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Polly;
using Quoll.Client;
using Quoll.Extensions;
using Quoll.Recipes;
using Quoll.ServiceDiscovery;
using Quoll.Tests.Docs.BadDays;

namespace Quoll.Integrations.Tests;

/// <summary>A program that stores its status once a second, through the pipeline of Polly's README.</summary>
public sealed class PollyExample : Example
{
    protected override async Task RunAsync(ZooKeeperClient client, CancellationToken stop)
    {
        var pipeline = new ResiliencePipelineBuilder { TimeProvider = Clock };
        var (retries, line) = (pipeline.AddZooKeeperRetry(isIdempotent: true).Build(), "well");
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1), Clock);
        do
        {
            await retries.ExecuteAsync(token => client.PutAsync("/status", line, cancellationToken: token), stop);
            Work.Use(line);
        }
        while (await timer.WaitForNextTickAsync(stop));
    }

    protected override Reaction On(BadDay day) => day switch
    {
        BadDay.EarlyStart or BadDay.Outage => Reaction.Throws<RequestTimeoutException>(),
        BadDay.FailingWork => Reaction.Throws<IOException>(),
        _ => base.On(day),
    };

    protected override async Task ProvokeAsync() => await Other.TryDeleteAsync("/status");

    protected override async Task<bool> IsWorkingAsync() => await Other.ExistsAsync("/status") is not null;
}

/// <summary>A host that registers itself. Its requests must reach the instance that has registered last.</summary>
public sealed class DiscoveryExample : Example
{
    private IHttpClientFactory _clients = null!;
    private Task<string>? _request;
    private int _port = 9000;

    protected override Task RunAsync(ZooKeeperClient client, CancellationToken stop)
    {
        var builder = Prepare(WebApplication.CreateEmptyBuilder(new()));
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        builder.Services.ConfigureHttpClientDefaults(http => http.ConfigurePrimaryHttpMessageHandler(() => new Echo()));

        builder.Services.Configure<ZooKeeperDiscoveryOptions>(options => options.LeaveDelay = TimeSpan.Zero);

        builder.Services.AddZooKeeperServiceInstance("orders");

        builder.Services.AddZooKeeperServiceDiscovery();
        builder.Services.AddHttpClient("orders", http => http.BaseAddress = new Uri("http://orders")).AddServiceDiscovery();

        var host = builder.Build();
        _clients = host.Services.GetRequiredService<IHttpClientFactory>();
        return RunHostAsync(host, stop);
    }

    protected override async Task ProvokeAsync() => await new ServiceRegistry(Other, "/services")
        .RegisterAsync(new() { Name = "orders", Address = "127.0.0.1", Port = ++_port });

    // A request may wait for the clock, so the test does not await it.
    protected override async Task<bool> IsWorkingAsync()
    {
        _request ??= _clients.CreateClient("orders").GetStringAsync("/");
        if (!_request.IsCompleted)
            return false;
        var request = _request;
        _request = null;

        // After the deletion of all znodes, the caller may not have learned of the new instances yet.
        return request.Exception?.InnerException is not HttpRequestException
            && await request == $"{_port}" && await HasZnodeBelowAsync("/services/orders");
    }

    /// <summary>Answers each request with the port that it was meant for, without a connection.</summary>
    private sealed class Echo : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request, CancellationToken cancellationToken) =>
            Task.FromResult(new HttpResponseMessage { Content = new StringContent($"{request.RequestUri!.Port}") });
    }
}

/// <summary>A leader that callers find by a name, and that leaves service for each rebuild of its index.</summary>
public sealed class PresenceExample : Example
{
    private int _rebuilds;
    private int _seen;

    protected override async Task RunAsync(ZooKeeperClient client, CancellationToken stop)
    {
        var builder = Prepare(WebApplication.CreateEmptyBuilder(new()));
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        builder.Services.Configure<ZooKeeperDiscoveryOptions>(options => options.LeaveDelay = TimeSpan.Zero);

        builder.Services.AddZooKeeperLeaderService<Master>("master", election: "/masters");

        var host = builder.Build();
        await Task.WhenAll(
            RunHostAsync(host, stop), RebuildAsync(host.Services.GetRequiredService<ServicePresence>(), stop));
    }

    protected override async Task<bool> IsWorkingAsync()
    {
        if (_rebuilds == _seen || await new ServiceRegistry(Other, "/services").ResolveAsync("master") is not [_])
            return false;
        _seen = _rebuilds;
        return true;
    }

    private async Task RebuildAsync(ServicePresence presence, CancellationToken token)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(5), Clock);
        while (await timer.WaitForNextTickAsync(token))
        {
            await using (await presence.LeaveAsync(token))
                await RebuildIndexAsync(token);
        }
    }

    private Task RebuildIndexAsync(CancellationToken token)
    {
        Interlocked.Increment(ref _rebuilds);
        return token.IsCancellationRequested ? Task.FromCanceled(token) : Task.CompletedTask;
    }

    private sealed class Master : ILeaderService
    {
        public Task ExecuteAsync(LockHandle leadership, CancellationToken cancellationToken) =>
            new TaskCompletionSource().Task.WaitAsync(cancellationToken);
    }
}
