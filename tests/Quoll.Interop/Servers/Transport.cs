using System.Reflection;
using Xunit.Sdk;
using Xunit.v3;

namespace Quoll.Interop.Servers;

/// <summary>The code that serves the connections of clients: Quoll with or without epoll, or Apache's.</summary>
public enum Transport
{
    Epoll,
    Streams,
    Apache,
}

/// <summary>Runs a theory on Quoll with and without epoll.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class EachTransportAttribute : DataAttribute
{
    public bool WithApache { get; set; }

    public override ValueTask<IReadOnlyCollection<ITheoryDataRow>> GetData(
        MethodInfo testMethod, DisposalTracker disposalTracker) =>
        new([.. Enum.GetValues<Transport>().Where(each => WithApache || each != Transport.Apache).Select(Row)]);

    public override bool SupportsDiscoveryEnumeration() => true;

    private static ITheoryDataRow Row(Transport transport) =>
        new TheoryDataRow<Transport>(transport).WithTrait("server", transport.Kind.ToString());
}

internal static class Transports
{
    extension(Transport transport)
    {
        public ServerKind Kind => transport == Transport.Apache ? ServerKind.Apache : ServerKind.Quoll;

        public string Setting => transport == Transport.Epoll ? "nio.epoll=true" : "nio.epoll=false";

        public Task<ServerProcess> StartAsync(params string[] settings) =>
            ServerProcess.StartAsync(transport.Kind, [transport.Setting, .. settings]);
    }
}
