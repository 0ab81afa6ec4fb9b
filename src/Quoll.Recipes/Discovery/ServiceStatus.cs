using Quoll.Client;
using Quoll.Recipes.Requests;

namespace Quoll.Recipes.Discovery;

/// <summary>An instance and its session, which is 0 for a permanent registration.</summary>
internal sealed record ListedInstance(ServiceInstance Instance, long SessionId)
{
    public const string Serving = "serving", Unhealthy = "unhealthy", Away = "away";

    public string State => !Instance.IsEnabled ? Away : Instance.IsHealthy ? Serving : Unhealthy;

    public string? Session => SessionId == 0 ? null : $"0x{SessionId:x}";

    /// <summary>Such as <c>10.0.0.7:80, 10.0.0.7:443 (TLS)</c>.</summary>
    public string Address => (Instance.Port, Instance.SslPort) switch
    {
        (null, null) => Host,
        (var port, null) => $"{Host}:{port}",
        (null, var secure) => $"{Host}:{secure} (TLS)",
        var (port, secure) => $"{Host}:{port}, {Host}:{secure} (TLS)",
    };

    private string Host =>
        Instance.Address is { } host && host.Contains(':', StringComparison.Ordinal) && !host.StartsWith('[')
            ? $"[{host}]"
            : Instance.Address ?? "?";
}

/// <summary>All instances of a service at one moment, for <c>quoll services</c> and the console.</summary>
internal sealed record ServiceStatus(IReadOnlyList<ListedInstance> Instances)
{
    /// <summary>The alerts, each with a sentence.</summary>
    public IReadOnlyList<(string Name, string Text)> Reasons =>
        Count(ListedInstance.Serving) > 0 ? []
        : Instances.Count == 0 ? [("noInstances", "The service has no instance.")]
        : [("noneServes", $"No instance is healthy and in service: {Tally}.")];

    /// <summary>Such as <c>2 serving, 1 away</c>.</summary>
    public string Tally => string.Join(
        ", ",
        from state in (string[])[ListedInstance.Serving, ListedInstance.Unhealthy, ListedInstance.Away]
        where Count(state) > 0
        select $"{Count(state)} {state}");

    /// <summary>Like callers, this ignores the children that are not instances.</summary>
    /// <exception cref="NoAuthException">An ACL hides the service, or a child that may be an instance.</exception>
    public static async Task<ServiceStatus> ReadAsync(IZnodeReads reads, string path)
    {
        var names = await reads.ListAsync(path).ConfigureAwait(false);
        var children = await reads.GetChildrenAsync(path).ConfigureAwait(false);

        // A client's list omits the children that have gone, and those that it may not read. Only the latter throw.
        foreach (var omitted in names.Except(children.Select(child => ZnodePaths.NameOf(child.Path))))
            await reads.GetAsync(ZnodePaths.Join(path, omitted)).ConfigureAwait(false);
        return new(
        [
            .. from child in children
               let instance = InstanceJson.Read(child.Znode.Data)
               where instance is not null
               orderby instance.RegisteredAt, child.Znode.Stat.Czxid
               select new ListedInstance(instance, child.Znode.Stat.EphemeralOwner),
        ]);
    }

    private int Count(string state) => Instances.Count(each => each.State == state);
}
