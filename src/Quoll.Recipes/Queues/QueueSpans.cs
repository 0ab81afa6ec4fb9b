using System.Diagnostics;
using Quoll.Client;

namespace Quoll.Recipes.Queues;

/// <summary>Spans by OpenTelemetry's conventions for messaging. The name of an item connects its spans.</summary>
internal static class QueueSpans
{
    private const string ItemTag = "messaging.message.id";
    private static readonly ActivitySource Source = new(Telemetry.Name);

    public static Activity? Start(WorkQueue queue, string operation, ActivityKind kind, string? item = null)
    {
        if (!Source.HasListeners())
            return null;
        var path = queue.Client.Root + queue.Paths.Root;

        // A sampler sees only the attributes that a span starts with.
        var tags = new ActivityTagsCollection
        {
            ["messaging.system"] = "zookeeper",
            ["messaging.destination.name"] = path,
            ["messaging.operation.name"] = operation,
            ["messaging.operation.type"] = operation,
            [ItemTag] = item,
        };
        return Source.StartActivity(kind, tags: tags, name: $"{operation} {path}");
    }

    public static Activity SetItem(this Activity span, string? name) => span.SetTag(ItemTag, name);

    // Only the type, because a message may quote the item.
    public static void SetError(this Activity span, Exception error) =>
        span.SetStatus(ActivityStatusCode.Error).SetTag("error.type", error.GetType().FullName);
}
