namespace Quoll.Tests.Docs;

#pragma warning disable IDE0065 // docs/program/leader.md shows the rest of this file, including its imports.
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Quoll.Client;
using Quoll.Extensions;
using Quoll.Recipes;

public sealed class Reporter(ZooKeeperClient client, IConfiguration configuration) : ILeaderService
{
    public async Task ExecuteAsync(LockHandle leadership, CancellationToken cancellationToken)
    {
        var name = configuration["Name"] ?? Environment.MachineName;
        await client.TryCreateAsync("/report", cancellationToken: cancellationToken);

        using var timer = new PeriodicTimer(TimeSpan.FromMinutes(1));
        do
        {
            // The server rejects this write if another instance has become the leader.
            await leadership.Fenced.SetConfirmedAsync("/report", name, cancellationToken: cancellationToken);
        }
        while (await timer.WaitForNextTickAsync(cancellationToken));
    }
}

public static class ReportsHost
{
    public static IHost Build(HostApplicationBuilder builder)
    {
        builder.Services.AddZooKeeper(builder.Configuration.GetSection("ZooKeeper"));
        builder.Services.AddLeaderService<Reporter>("/leaders/reporter");
        return builder.Build();
    }
}
