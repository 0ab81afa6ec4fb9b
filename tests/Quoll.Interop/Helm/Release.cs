using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Quoll.Interop.Ensembles;
using Quoll.Interop.Packages;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Helm;

/// <summary>Takes the steps of Helm and Kubernetes for the rendered chart: hooks, volumes, names and pods.</summary>
/// <param name="image">The image.</param>
/// <param name="values">The values of all revisions.</param>
internal sealed class Release(ImageRoot image, params string[] values) : IDisposable
{
    private const int PlaceOfJobs = 8;

    private readonly Lan _lan = Lan.Create(PlaceOfJobs);
    private readonly TempDirectory _files = new();
    private Manifests _manifests = new([]);
    private int _named;

    /// <summary>The pods of the StatefulSet, by their ordinals.</summary>
    public SortedDictionary<int, Pod> Pods { get; } = [];

    private JsonNode Set => _manifests.One("StatefulSet");

    private int Replicas => int.Parse(Set.Text("spec.replicas"), CultureInfo.InvariantCulture);

    public string AddressOf(int ordinal) => $"{_lan.PlaceOf(ordinal + 1).Address}";

    public string ClaimOf(int ordinal) => Volume($"claim-data-{NameOf(ordinal)}");

    public void SetSecret(string name, string key, string text) => Write($"secret-{name}", key, text);

    /// <summary>As <c>helm upgrade --install --wait</c>.</summary>
    public async Task DeployAsync(params string[] more)
    {
        var next = await RenderAsync(more);
        var action = Pods.Count == 0 ? "install" : "upgrade";
        await RunHooksAsync(next, $"pre-{action}");
        await ApplyAsync(next);
        await UntilReadyAsync();
        var outdated = Pods.Keys.Where(
            ordinal => !JsonNode.DeepEquals(Pods[ordinal].Template, Set.At("spec.template")));
        foreach (var ordinal in outdated.Reverse().ToArray())
        {
            await DeleteAsync(ordinal);
            await Start(ordinal).UntilPassesAsync("readiness");
        }

        await RunHooksAsync(next, $"post-{action}");
    }

    public Task<Manifests> RenderAsync(params string[] more) => Manifests.RenderAsync([.. values, .. more]);

    /// <summary>Stores the objects, and creates or deletes pods at the end of the StatefulSet.</summary>
    public async Task ApplyAsync(Manifests next)
    {
        await image.ConfigurationAsync();
        var before = _named == 0 ? 0 : Replicas;
        _manifests = next;
        var (map, secret) = (next.One("ConfigMap"), next.One("Secret"));
        foreach (var (key, text) in map["data"]!.AsObject())
            Write($"map-{map.Text("metadata.name")}", key, $"{text}");

        // With a cluster, the chart looks the old secret up.
        foreach (var (key, text) in before == 0 ? secret["data"]!.AsObject() : [])
            SetSecret(secret.Text("metadata.name"), key, Encoding.UTF8.GetString(Convert.FromBase64String($"{text}")));
        for (; _named < Replicas; _named++)
        {
            var host = $"{NameOf(_named)}.{Set.Text("spec.serviceName")}.shop.svc.cluster.local";
            await File.AppendAllTextAsync(_files.File("hosts"), $"{AddressOf(_named)} {host}\n");
        }

        await DeleteAsync([.. Pods.Keys.Where(ordinal => ordinal >= Replicas)]);
        for (var ordinal = before; ordinal < Replicas; ordinal++)
            Start(ordinal);
    }

    public Task UntilReadyAsync() => Task.WhenAll(Pods.Values.Select(pod => pod.UntilPassesAsync("readiness")));

    public Pod Start(int ordinal) => Pods[ordinal] = Run(NameOf(ordinal), Set.At("spec.template")!, ordinal + 1);

    public async Task DeleteAsync(params int[] ordinals)
    {
        await Task.WhenAll(ordinals.Select(ordinal => Pods[ordinal].StopAsync()));
        foreach (var ordinal in ordinals)
        {
            Pods[ordinal].Dispose();
            Pods.Remove(ordinal);
        }
    }

    /// <summary>Runs the pod of the backup job, with its own command or another one, and returns its output.</summary>
    public async Task<string> RunBackupPodAsync(params string[] command)
    {
        var template = _manifests.One("CronJob").At("spec.jobTemplate.spec.template")!.DeepClone();
        if (command.Length > 0)
            template.Items("spec.containers")[0]["command"] = JsonSerializer.SerializeToNode(command);
        using var pod = Run("backup", template, PlaceOfJobs);
        await pod.FinishAsync();
        return $"{pod.Log}";
    }

    public void Dispose()
    {
        foreach (var (ordinal, pod) in Pods)
        {
            TestContext.Current.TestOutputHelper?.WriteLine($"pod {ordinal}:\n{pod.Log}");
            pod.Dispose();
        }

        _lan.Dispose();
        _files.Dispose();
    }

    private string NameOf(int ordinal) => $"{Set.Text("metadata.name")}-{ordinal}";

    private async Task RunHooksAsync(Manifests manifests, string hook)
    {
        foreach (var job in manifests.All("Job"))
        {
            if (!$"{job.At("metadata.annotations")!["helm.sh/hook"]}".Split(',').Contains(hook))
                continue;
            using var pod = Run(hook, job.At("spec.template")!, PlaceOfJobs);
            await pod.FinishAsync();
            TestContext.Current.TestOutputHelper?.WriteLine($"{hook}:\n{pod.Log}");
        }
    }

    private Pod Run(string name, JsonNode template, int place)
    {
        var volumes = template.Items("spec.volumes").ToDictionary(volume => volume.Text("name"), SourceOf);
        foreach (var claim in place == PlaceOfJobs ? [] : Set.Items("spec.volumeClaimTemplates"))
            volumes.Add(claim.Text("metadata.name"), ($"claim-{claim.Text("metadata.name")}-{name}", "rw"));
        var mounts = from mount in template.Items("spec.containers")[0].Items("volumeMounts")
                     let source = volumes[mount.Text("name")]
                     select $"{Volume(source.Name)}:{mount["mountPath"]}:{source.Mode}";
        return new Pod(
            name, template, image, _lan.PlaceOf(place), [$"{_files.File("hosts")}:/etc/hosts:ro", .. mounts]);
    }

    private static (string Name, string Mode) SourceOf(JsonNode volume) =>
        volume.At("configMap.name") is { } map ? ($"map-{map}", "ro")
        : volume.At("secret.secretName") is { } secret ? ($"secret-{secret}", "ro")
        : volume.At("persistentVolumeClaim.claimName") is { } claim ? ($"claim-{claim}", "rw")
        : ($"empty-{Guid.NewGuid()}", "rw");

    // Like a volume with fsGroup, it belongs to root, and the pod may write to it.
    private string Volume(string name)
    {
        var directory = Directory.CreateDirectory(_files.File(name));
        if (OperatingSystem.IsLinux())
            directory.UnixFileMode |= UnixFileMode.OtherRead | UnixFileMode.OtherWrite | UnixFileMode.OtherExecute;
        return directory.FullName;
    }

    // The keys of secrets and maps are links into the directory ..data.
    private void Write(string volume, string key, string text)
    {
        var data = Volume($"{volume}/..data");
        File.WriteAllText(Path.Combine(data, "draft"), text);
        File.Move(Path.Combine(data, "draft"), Path.Combine(data, key), overwrite: true);
        if (Path.Combine(Volume(volume), key) is var link && !File.Exists(link))
            File.CreateSymbolicLink(link, $"..data/{key}");
    }
}
