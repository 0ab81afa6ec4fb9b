using Aspire.Hosting.ApplicationModel;

namespace Aspire.Hosting;

/// <summary>Adds a ZooKeeper server to an Aspire app host.</summary>
public static class QuollResourceBuilder
{
    private const string DataKey = "dataDir";

    /// <summary>Adds a Quoll server for development, with a health check and a link to its console. The server listens on the loopback
    /// address. Each run of the app host starts with an empty tree, in a new temporary directory.</summary>
    /// <remarks>The app host runs the program <c>quoll</c> from the <c>PATH</c>; <c>WithCommand(path)</c> names another place.</remarks>
    /// <param name="builder">The app host.</param>
    /// <param name="name">The resource's name, which is also that of its connection string.</param>
    /// <param name="port">The port for clients; null for a free one.</param>
    /// <exception cref="InvalidOperationException">The app host publishes the application instead of running it.</exception>
    public static IResourceBuilder<QuollResource> AddQuoll(
        this IDistributedApplicationBuilder builder, [ResourceName] string name, int? port = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        if (builder.ExecutionContext.IsPublishMode)
        {
            throw new InvalidOperationException(
                $"AddQuoll runs a server for development only. In publish mode, call AddConnectionString(\"{name}\") for your ensemble.");
        }

        var resource = new QuollResource(name, builder.AppHostDirectory);
        return builder.AddResource(resource)
            .WithEndpoint(port: port, scheme: "tcp", name: QuollResource.ClientEndpointName)
            .WithHttpEndpoint(name: QuollResource.ConsoleEndpointName)
            .WithUrlForEndpoint(QuollResource.ConsoleEndpointName, url => url.DisplayText = "Console")
            .WithHttpHealthCheck("/readyz", endpointName: QuollResource.ConsoleEndpointName)
            .WithIconName("Database")
            .WithSetting("clientPortAddress", "127.0.0.1")
            .WithSetting("maxClientCnxns", "0")   // all clients have the address of Aspire's proxy
            .WithArgs(context => AddArguments(context, resource));
    }

    /// <summary>Keeps the server's data between runs, in a directory. A relative path begins at the app host's directory.</summary>
    public static IResourceBuilder<QuollResource> WithDataDirectory(this IResourceBuilder<QuollResource> builder, string path) =>
        builder.WithSetting(DataKey, path);

    /// <summary>Sets a key of <c>zoo.cfg</c>, such as <c>tickTime</c>.</summary>
    public static IResourceBuilder<QuollResource> WithSetting(this IResourceBuilder<QuollResource> builder, string key, string value)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(key);
        ArgumentNullException.ThrowIfNull(value);
        if (key is "clientPort" or "admin.serverPort")
            throw new ArgumentException(
                $"{key} cannot be set here, because Aspire assigns it. Use the argument 'port' of AddQuoll, or "
                + "WithEndpoint.",
                nameof(key));
        builder.Resource.Settings[key] = value;
        return builder;
    }

    private static void AddArguments(CommandLineArgsCallbackContext context, QuollResource resource)
    {
        context.Args.Add("serve");
        Set(ReferenceExpression.Create($"clientPort={resource.ClientEndpoint.Property(EndpointProperty.TargetPort)}"));
        Set(ReferenceExpression.Create($"admin.serverPort={resource.ConsoleEndpoint.Property(EndpointProperty.TargetPort)}"));

        // The app host cannot delete this directory: Aspire stops the server only after the app host has ended.
        if (!resource.Settings.ContainsKey(DataKey))
            resource.Settings[DataKey] = Directory.CreateTempSubdirectory("quoll-aspire-").FullName;
        foreach (var (key, value) in resource.Settings)
            Set($"{key}={value}");

        void Set(object setting)
        {
            context.Args.Add("--set");
            context.Args.Add(setting);
        }
    }
}
