using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Quoll.Client;
using Quoll.Extensions;
using Quoll.Recipes;
using Quoll.ServiceDiscovery;
using Quoll.Testing;

namespace Quoll.Integrations.Tests;

/// <summary>A test with web hosts on loopback and a caller, on a real clock.</summary>
public abstract class WebHosts : IAsyncLifetime
{
    private readonly List<WebApplication> _apps = [];
    private ServiceProvider _caller = null!;
    private TestEnsemble _zk = null!;

    protected ZooKeeperClient Admin { get; private set; } = null!;

    /// <summary>Resolves names, and makes one attempt.</summary>
    protected HttpClient Once => _caller.GetRequiredService<IHttpClientFactory>().CreateClient("once");

    /// <summary>Has the manual's recipe.</summary>
    protected HttpClient Patient => _caller.GetRequiredService<IHttpClientFactory>().CreateClient("patient");

    protected TestEnsemble Zk => _zk;

    protected ServiceRegistry Registry => new(Admin, "/services");

    public async ValueTask InitializeAsync()
    {
        _zk = await TestEnsemble.StartAsync(new TestEnsembleOptions());
        Admin = _zk.CreateClient();
        var builder = WebApplication.CreateEmptyBuilder(new());
        var services = builder.Services.AddSingleton(_ => _zk.CreateClient()).AddZooKeeperServiceDiscovery();
        services.AddHttpClient("once").AddServiceDiscovery();
        services.AddHttpClient("patient").AddFailover(TimeSpan.FromSeconds(20), TimeSpan.FromSeconds(90));
        _caller = services.BuildServiceProvider();
    }

    public async ValueTask DisposeAsync()
    {
        await _caller.DisposeAsync();
        foreach (var app in _apps)
            await app.DisposeAsync();
        await Admin.DisposeAsync();
        await _zk.DisposeAsync();
        GC.SuppressFinalize(this);
    }

    protected static async Task UntilAsync(Func<Task<bool>> holds)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(90));
        using var ticks = new PeriodicTimer(TimeSpan.FromMilliseconds(20));
        while (!await holds())
            await ticks.WaitForNextTickAsync(timeout.Token);
    }

    protected Task UntilLeadsAsync(WebHost host) => UntilAsync(async () =>
        await Registry.ResolveAsync("master") is [var only] && only.Port == host.Address.Port);

    protected Task UntilCandidatesAsync(int count) =>
        UntilAsync(async () => (await new LeaderElection(Admin, "/masters").GetCandidatesAsync()).Count == count);

    /// <summary>Starts an instance of "orders" that stands for "master", and answers each call with its name.</summary>
    protected async Task<WebHost> StartAsync(string name, Action<WebApplicationBuilder>? configure = null)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        var host = new WebHost();
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        builder.Services.AddSingleton(_ => _zk.CreateClient()).AddSingleton(host)
            .AddZooKeeperServiceInstance("orders").AddZooKeeperLeaderService<Master>("master", "/masters")
            .Configure<ZooKeeperDiscoveryOptions>(options => options.LeaveDelay = TimeSpan.Zero);
        configure?.Invoke(builder);
        var app = host.App = builder.Build();
        _apps.Add(app);
        app.Run(context =>
        {
            if (context.Request.Query["redirect"] is [{ } target])
                context.Response.Redirect(target);
            return context.Response.WriteAsync($"{name}{context.Request.Headers[NamedCalls.Header]}");
        });
        await app.StartAsync();
        return host;
    }

    protected sealed class WebHost
    {
        public WebApplication App { get; set; } = null!;

        public Uri Address => new(App.Urls.Single());

        public ServicePresence Presence => App.Services.GetRequiredService<ServicePresence>();

        public HealthStatus Health { get; set; } = HealthStatus.Healthy;

        /// <summary>A health check waits for this, and ignores its token.</summary>
        public Func<Task> BeforeCheck { get; set; } = () => Task.CompletedTask;

        /// <summary>Replaces the leader's work, which is to wait for the end of its term.</summary>
        public Func<LockHandle, CancellationToken, Task>? Work { get; set; }
    }

    protected sealed class IndexCheck(WebHost host) : IHealthCheck
    {
        public async Task<HealthCheckResult> CheckHealthAsync(
            HealthCheckContext context, CancellationToken cancellationToken = default)
        {
            await host.BeforeCheck();
            return new HealthCheckResult(host.Health);
        }
    }

    protected sealed class Master(WebHost host) : ILeaderService
    {
        public Task ExecuteAsync(LockHandle leadership, CancellationToken cancellationToken) =>
            host.Work?.Invoke(leadership, cancellationToken)
            ?? new TaskCompletionSource().Task.WaitAsync(cancellationToken);
    }
}
