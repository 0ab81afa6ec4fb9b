using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Nodes;
using Quoll.Interop.Packages;
using Quoll.Interop.Servers;
using YamlDotNet.Serialization;

namespace Quoll.Interop.Helm;

/// <summary>The objects that Helm renders for the release "zk" in the namespace "shop". Scalars are texts.</summary>
internal sealed class Manifests(JsonNode[] objects)
{
    /// <summary>The file of the packaged chart.</summary>
    public static readonly Lazy<Task<string>> Chart = new(() => Deliverables.ChartAsync(AppContext.BaseDirectory));

    public static async Task<Manifests> RenderAsync(params string[] values)
    {
        var documents = (await HelmAsync(["template", "zk"], values)).Success().Split("\n---\n");
        var yaml = new DeserializerBuilder().WithDuplicateKeyChecking().Build();
        var nodes = documents.Select(text => JsonSerializer.SerializeToNode(yaml.Deserialize(text)));
        return new([.. nodes.OfType<JsonNode>()]);
    }

    public static async Task<PackagingScript> HelmAsync(string[] command, params string[] values)
    {
        Prerequisites.Require("helm");
        var chart = await Chart.Value;
        var options = values.Prepend("image.repository=quoll")
            .Select(value => value[0] == '-' ? value : $"--set={value}");
        return await PackagingScript.RunAsync(
            new ProcessStartInfo("helm", [.. command, chart, "--namespace=shop", .. options]));
    }

    public IEnumerable<JsonNode> All(string kind) => objects.Where(each => each.Text("kind") == kind);

    public JsonNode One(string kind) => All(kind).Single();
}

/// <summary>Reads parts of an object by paths such as <c>spec.replicas</c>.</summary>
internal static class ManifestPaths
{
    public static JsonNode? At(this JsonNode node, string path) =>
        path.Split('.').Aggregate((JsonNode?)node, (parent, name) => parent?[name]);

    public static string Text(this JsonNode node, string path) => $"{node.At(path)}";

    public static JsonNode[] Items(this JsonNode node, string path) =>
        [.. node.At(path)?.AsArray().OfType<JsonNode>() ?? []];
}
