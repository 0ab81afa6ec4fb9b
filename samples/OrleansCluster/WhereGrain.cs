using Orleans.Placement;

namespace OrleansCluster;

public interface IWhereGrain : IGrainWithGuidKey
{
    Task<int> GetPortAsync();
}

[RandomPlacement]
public sealed class WhereGrain(ILocalSiloDetails silo) : Grain, IWhereGrain
{
    public Task<int> GetPortAsync() => Task.FromResult(silo.SiloAddress.Endpoint.Port);
}
