namespace Quoll.ServiceDiscovery;

/// <summary>The options for resolving the names of services. Set them with <c>services.Configure</c>.</summary>
public sealed class ZooKeeperDiscoveryOptions
{
    /// <summary>True if <c>http://orders:9090</c> calls port 9090 of each instance. By default, it calls the port that
    /// the instance has registered, and 9090 applies only when DNS resolves the name.</summary>
    public bool UsesPortOfUri { get; set; }
}
