using Orleans.Messaging;
using Quoll.Client;

namespace Quoll.Orleans;

/// <summary>The active silos that accept clients.</summary>
internal sealed class GatewayList(SiloTable table, TimeSpan refreshPeriod) : IGatewayListProvider
{
    public TimeSpan MaxStaleness => refreshPeriod;

    public bool IsUpdatable => true;

    public Task InitializeGatewayListProvider() => Task.CompletedTask;

    public Task<IList<Uri>> GetGateways() => GetGatewaysAsync();

    public async Task<IList<Uri>> GetGatewaysAsync(CancellationToken cancellationToken = default)
    {
        try
        {
            var read = await table.ReadAllAsync(cancellationToken).ConfigureAwait(false);
            return
            [
                .. from silo in read.Members.Select(row => row.Item1)
                   where silo is { Status: SiloStatus.Active, ProxyPort: > 0 }
                   select SiloAddress.New(silo.SiloAddress.Endpoint.Address, silo.ProxyPort, silo.SiloAddress.Generation).ToGatewayUri(),
            ];
        }
        catch (NoNodeException)
        {
            // No silo has started yet.
            return [];
        }
    }
}
