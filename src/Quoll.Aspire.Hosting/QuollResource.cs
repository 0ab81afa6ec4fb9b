namespace Aspire.Hosting.ApplicationModel;

/// <summary>A Quoll server that the app host runs as a process.</summary>
/// <param name="name">The resource's name.</param>
/// <param name="workingDirectory">The directory to which relative paths in the server's settings refer.</param>
public sealed class QuollResource(string name, string workingDirectory)
    : ExecutableResource(name, "quoll", workingDirectory), IResourceWithConnectionString
{
    internal const string ClientEndpointName = "tcp";
    internal const string ConsoleEndpointName = "http";

    /// <summary>The endpoint for ZooKeeper clients.</summary>
    public EndpointReference ClientEndpoint => new(this, ClientEndpointName);

    /// <summary>The endpoint of the console and the admin server.</summary>
    public EndpointReference ConsoleEndpoint => new(this, ConsoleEndpointName);

    /// <summary>The connection string, <c>host:port</c>, which ZooKeeper clients of all languages accept.</summary>
    public ReferenceExpression ConnectionStringExpression =>
        ReferenceExpression.Create($"{ClientEndpoint.Property(EndpointProperty.HostAndPort)}");

    internal Dictionary<string, string> Settings { get; } = [];
}
