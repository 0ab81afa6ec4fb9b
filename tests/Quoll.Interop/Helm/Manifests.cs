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

    public static async Task<Manifests> RenderAsync(params string[] values) =>
        Of(await HelmAsync(["template", "zk"], values));

    /// <summary>Helm prints notes only when it installs, so a copy of the chart puts them into an object.</summary>
    public static async Task<string> NotesAsync(params string[] values)
    {
        Prerequisites.Require("helm");
        using var copy = new TempDirectory();
        (await PackagingScript.RunAsync(new("tar", ["-xzf", await Chart.Value, "-C", copy.Path]))).Success();
        await File.WriteAllTextAsync(
            copy.File("quoll/templates/notes.yaml"),
            "kind: Notes\ntext: {{ include \"quoll/templates/NOTES.txt\" . | quote }}\n");
        return Of(await RunAsync(["template", "zk", copy.File("quoll")], values)).One("Notes").Text("text");
    }

    public static async Task<PackagingScript> HelmAsync(string[] command, params string[] values)
    {
        Prerequisites.Require("helm");
        return await RunAsync([.. command, await Chart.Value], values);
    }

    public IEnumerable<JsonNode> All(string kind) => objects.Where(each => each.Text("kind") == kind);

    public JsonNode One(string kind) => All(kind).Single();

    private static Task<PackagingScript> RunAsync(string[] command, string[] values)
    {
        var options = values.Prepend("image.repository=quoll")
            .Select(value => value[0] == '-' ? value : $"--set={value}");
        return PackagingScript.RunAsync(new ProcessStartInfo("helm", [.. command, "--namespace=shop", .. options]));
    }

    private static Manifests Of(PackagingScript rendering)
    {
        var documents = rendering.Success().Split("\n---\n");
        var yaml = new DeserializerBuilder().WithDuplicateKeyChecking().Build();
        var nodes = documents.Select(text => JsonSerializer.SerializeToNode(yaml.Deserialize(text)));
        return new([.. nodes.OfType<JsonNode>()]);
    }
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
