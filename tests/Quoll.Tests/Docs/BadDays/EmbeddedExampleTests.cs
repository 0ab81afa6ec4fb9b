using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Quoll.Client;
using Quoll.Extensions;
using Quoll.Recipes;

#pragma warning disable QUOLL002 // The page shows the experimental methods.

namespace Quoll.Tests.Docs.BadDays;

/// <summary>
/// The bad days of the examples in <c>docs/program/embedded.md</c>. An embedded server needs the real clock and real
/// sockets, so these tests cannot derive from <see cref="Example"/>. The server starts and stops with its host.
/// </summary>
[Trait(Tier.Trait, Tier.Extended)]
public sealed class EmbeddedExampleTests : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);
    private readonly DirectoryInfo _data = Directory.CreateTempSubdirectory("quoll-");
    private readonly Channel<Term> _terms = Channel.CreateUnbounded<Term>();

    public void Dispose() => _data.Delete(recursive: true);

    [Fact]
    public async Task After_each_restart_the_leader_begins_with_the_stored_settings()
    {
        var stored = "EUR";
        foreach (var next in (string[])["CHF", "SEK", "NOK"])
        {
            await using var app = await StartAsync();
            var term = await NextTermAsync();
            Assert.Equal(stored, term.Currency);

            await app.Services.GetRequiredService<ZooKeeperClient>().PutAsync("/config/Currency", stored = next);
            await app.StopAsync();
            Assert.True(term.Token.IsCancellationRequested);
        }
    }

    [Fact]
    public async Task The_leader_begins_again_after_an_exception_and_after_its_path_was_deleted()
    {
        await using var app = await StartAsync();
        var client = app.Services.GetRequiredService<ZooKeeperClient>();

        (await NextTermAsync()).Work.SetException(new IOException("The work has failed."));
        var second = await NextTermAsync();

        var leader = await new LeaderElection(client, "/leaders/billing").GetLeaderAsync();
        await client.CommitAsync(new Transaction().Delete(leader!.Path).Delete("/leaders/billing").Delete("/leaders"));
        var third = await NextTermAsync();

        Assert.True(second.Token.IsCancellationRequested);
        Assert.False(third.Token.IsCancellationRequested);
        await app.StopAsync();
    }

    private static int FreePort()
    {
        using var probe = new TcpListener(IPAddress.Loopback, 0);
        probe.Start();
        return ((IPEndPoint)probe.LocalEndpoint).Port;
    }

    private async Task<WebApplication> StartAsync()
    {
        string[] args =
        [
            "--environment=Development", "--hostBuilder:reloadConfigOnChange=false", "--urls=http://127.0.0.1:0",
            $"--Quoll:dataDir={_data.FullName}", $"--Quoll:clientPort={FreePort()}", "--Quoll:preAllocSize=64",
        ];

        var builder = WebApplication.CreateBuilder(args);
        builder.Services.AddQuollServer(builder.Configuration.GetSection("Quoll"));
        builder.Services.AddLeaderService<Billing>("/leaders/billing");
        builder.Services.AddHealthChecks().AddQuollServer(tags: ["ready"]);

        builder.Configuration.AddZooKeeper("/config", options => options.Optional = true);

        builder.Logging.ClearProviders();
        builder.Services.AddSingleton(_terms.Writer);
        var app = builder.Build();
        await app.StartAsync();
        return app;
    }

    private Task<Term> NextTermAsync() => _terms.Reader.ReadAsync().AsTask().WaitAsync(Patience);

    private sealed record Term(string Currency, TaskCompletionSource Work, CancellationToken Token);

    private sealed class Billing(IConfiguration configuration, ChannelWriter<Term> terms) : ILeaderService
    {
        public async Task ExecuteAsync(LockHandle leadership, CancellationToken cancellationToken)
        {
            var term = new Term(configuration["Currency"] ?? "EUR", new TaskCompletionSource(), cancellationToken);
            await terms.WriteAsync(term, cancellationToken);
            await term.Work.Task.WaitAsync(cancellationToken);
        }
    }
}
