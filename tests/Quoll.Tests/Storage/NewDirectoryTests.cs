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
        var data = Path.Combine(_root, "a", "data");
        var logs = Path.Combine(_root, "logs");
        Directory.CreateDirectory(logs);

        using (new DataDirectory(new() { DataDir = data, LogDir = logs }, disk))
        {
            Assert.Equal(
                [
                    $"create {_root}/a", $"sync {_root}", $"create {data}", $"sync {_root}/a", $"create {data}/version-2", $"sync {data}",
                    $"create {logs}/version-2", $"sync {logs}",
                ],
                disk.DirectoryChanges);
        }
    }

    public void Dispose() => Directory.Delete(_root, recursive: true);
}
