using System.Diagnostics;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text.Json;
using Quoll.Interop.Packages;
using Quoll.Interop.Servers;

[assembly: AssemblyFixture(typeof(ImageRoot))]

namespace Quoll.Interop.Packages;

/// <summary>The container image, built and unpacked as an engine does it, with all its check sums verified.</summary>
public sealed class ImageRoot : IDisposable
{
    private readonly TempDirectory _files = new();
    private readonly Lazy<Task<JsonElement>> _configuration;

    public ImageRoot() => _configuration = new(BuildAsync);

    /// <summary>The directory of the unpacked files.</summary>
    public string Path => _files.File("root");

    /// <summary>The image's file, once it is built.</summary>
    public string Archive => Directory.GetFiles(_files.Path, "*.oci.tar").Single();

    /// <summary>The tag, once the image is built.</summary>
    public string? Tag { get; private set; }

    /// <summary>Builds the image, unless that is done, and returns the part <c>config</c> of its configuration.</summary>
    public Task<JsonElement> ConfigurationAsync() => _configuration.Value;

    public void Dispose() => _files.Dispose();

    private async Task<JsonElement> BuildAsync()
    {
        CleanRoot.Require("apt-get");
        await UnpackAsync(await Deliverables.ImageAsync(_files.Path), _files.File("image"));
        var index = JsonDocument.Parse(await File.ReadAllBytesAsync(_files.File("image/index.json"))).RootElement;
        Tag = index.GetProperty("manifests")[0].GetProperty("annotations")
            .GetProperty("org.opencontainers.image.ref.name").GetString();
        var manifest = JsonDocument.Parse(await ReadAsync(index.GetProperty("manifests")[0])).RootElement;
        var configuration = JsonDocument.Parse(await ReadAsync(manifest.GetProperty("config"))).RootElement;
        var layers = manifest.GetProperty("layers").EnumerateArray().ToArray();
        var sums = configuration.GetProperty("rootfs").GetProperty("diff_ids").EnumerateArray().Select(sum => sum.GetString()).ToArray();
        Assert.Equal(layers.Length, sums.Length);
        foreach (var (layer, sum) in layers.Zip(sums))
        {
            var packed = new MemoryStream(await ReadAsync(layer));
            await using (var unpacked = new GZipStream(packed, CompressionMode.Decompress, leaveOpen: true))
                Assert.Equal(sum, $"sha256:{Convert.ToHexStringLower(await SHA256.HashDataAsync(unpacked))}");
            await UnpackAsync(FileOf(layer), Path);
        }

        return configuration.GetProperty("config");
    }

    private string FileOf(JsonElement described) =>
        _files.File($"image/blobs/{described.GetProperty("digest").GetString()!.Replace(':', '/')}");

    private async Task<byte[]> ReadAsync(JsonElement described)
    {
        var bytes = await File.ReadAllBytesAsync(FileOf(described));
        Assert.Equal(described.GetProperty("size").GetInt64(), bytes.Length);
        Assert.Equal($"sha256:{Convert.ToHexStringLower(SHA256.HashData(bytes))}", described.GetProperty("digest").GetString());
        return bytes;
    }

    private static async Task UnpackAsync(string archive, string directory)
    {
        Directory.CreateDirectory(directory);
        var unpack = new ProcessStartInfo("tar", ["--extract", "--file", archive, "--directory", directory]);
        (await PackagingScript.RunAsync(unpack)).Success();
    }
}
