using Quoll.Server.Files;
using Quoll.Storage;

namespace Quoll.Tests.Storage;

/// <summary>The directories that a server creates at its first start.</summary>
public sealed class NewDirectoryTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("quoll-new-").FullName;

    [Fact]
    public void The_parent_of_a_new_directory_is_synced()
    {
        var disk = new RecordingDisk(new FileDisk());
        var parent = Path.Combine(_root, "a");
        var data = Path.Combine(parent, "data");
        var logs = Path.Combine(_root, "logs");
        Directory.CreateDirectory(logs);

        using (new DataDirectory(new() { DataDir = data, LogDir = logs }, disk))
        {
            Assert.Equal(
                [
                    $"create {parent}", $"sync {_root}", $"create {data}", $"sync {parent}",
                    $"create {Path.Combine(data, "version-2")}", $"sync {data}",
                    $"create {Path.Combine(logs, "version-2")}", $"sync {logs}",
                ],
                disk.DirectoryChanges);
        }
    }

    [Theory]
    [InlineData("a")]
    [InlineData("a/data")]
    [InlineData("a/data/version-2")]
    public void A_link_to_a_disk_that_is_not_mounted_is_named(string place)
    {
        Portability.RequireSymbolicLinks();
        var (data, target) = (Path.Combine(_root, "a", "data"), Path.Combine(_root, "ssd"));
        var link = Path.GetFullPath(place, _root);
        Directory.CreateDirectory(Path.GetDirectoryName(link)!);
        Directory.CreateSymbolicLink(link, target);

        var refusal = Assert.Throws<IOException>(
            () => new DataDirectory(new() { DataDir = data, LogDir = data }, new FileDisk()));

        Assert.StartsWith($"{link} is a link to {target},", refusal.Message, StringComparison.Ordinal);
        Assert.False(Path.Exists(target));
    }

    public void Dispose() => Directory.Delete(_root, recursive: true);
}
