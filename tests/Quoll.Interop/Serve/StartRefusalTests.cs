using Quoll.Interop.Disk;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Serve;

/// <summary>Directories and addresses with which a server can't start: each has its exit code and a message that names it.</summary>
[Trait("server", "Quoll")]
public sealed class StartRefusalTests : IDisposable
{
    private const int WrongConfiguration = 2;
    private const int WrongDirectory = 3;
    private const int WrongPort = 4;

    private readonly TempDirectory _home = new();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_directory_on_a_read_only_disk_is_refused(bool hasData)
    {
        using var disk = Mount.Of("tmpfs", 16);
        var config = Config($"dataDir={disk.Path}", "clientPort=0");
        if (hasData)
        {
            await using var server = await ServerProcess.StartAsync(ServerKind.Quoll, $"dataDir={disk.Path}");
            await server.StopAsync();
        }

        disk.MakeReadOnly();
        var run = await QuollRun.OfAsync(config);

        AssertRefused(run, WrongDirectory, disk.Path, "Read-only file system");
    }

    [Fact]
    public async Task A_directory_that_is_a_file_is_refused()
    {
        var path = _home.File("data");
        await File.WriteAllTextAsync(path, "a file", TestContext.Current.CancellationToken);

        AssertRefused(await QuollRun.OfAsync(Config($"dataDir={path}", "clientPort=0")), WrongConfiguration, path, "is a file");
    }

    [Fact]
    public async Task A_directory_whose_subdirectory_is_a_file_is_refused()
    {
        Directory.CreateDirectory(_home.File("data"));
        var path = _home.File("data/version-2");
        await File.WriteAllTextAsync(path, "a file", TestContext.Current.CancellationToken);

        AssertRefused(await QuollRun.OfAsync(Config($"dataDir={_home.File("data")}", "clientPort=0")), WrongDirectory, path, "");
    }

    [Fact]
    [Keys("datadir.autocreate")]
    public async Task A_missing_directory_is_refused_if_datadir_autocreate_is_off()
    {
        var path = _home.File("nowhere");
        var config = Config($"dataDir={path}", "clientPort=0", "datadir.autocreate=false");

        AssertRefused(await QuollRun.OfAsync(config), WrongConfiguration, path, "datadir.autocreate");
        Assert.False(Directory.Exists(path));
    }

    [Fact]
    public async Task A_disk_without_space_for_the_first_snapshot_is_refused()
    {
        using var disk = Mount.Of("tmpfs", 1);
        disk.Fill();

        AssertRefused(await QuollRun.OfAsync(Config($"dataDir={disk.Path}", "clientPort=0")), WrongDirectory, disk.Path, "No space left");
    }

    [Fact]
    public async Task An_address_of_another_machine_is_refused()
    {
        // An address for documentation (RFC 5737), which no machine has.
        var config = Config($"dataDir={_home.File("data")}", "clientPort=0", "clientPortAddress=192.0.2.1");

        AssertRefused(await QuollRun.OfAsync(config), WrongPort, "192.0.2.1", "cannot listen on");
    }

    [Theory]
    [InlineData(WrongPort, "clientPortAddress=192.0.2.1")]
    [InlineData(WrongDirectory, "db.autocreate=false")]
    [InlineData(WrongDirectory, "audit.enable=true", "audit.file=/nowhere/audit.log")]
    [InlineData(WrongConfiguration, "secureClientPort=0", "ssl.keyStore.location=/dev/null", "ssl.keyStore.type=PEM")]
    public async Task A_start_that_is_refused_creates_nothing(int exitCode, params string[] settings)
    {
        var data = _home.File("data");

        AssertRefused(await QuollRun.OfAsync(Config([$"dataDir={data}", "clientPort=0", .. settings])), exitCode);
        Assert.False(Directory.Exists(data));
    }

    // Root can read any file, but the server reads none of this size.
    [Fact]
    public async Task A_script_with_flags_that_cannot_be_read_is_refused()
    {
        File.WriteAllText(_home.File("java.env"), new string('#', 2 << 20));
        var config = Config($"dataDir={_home.File("data")}", "clientPort=0");

        AssertRefused(await QuollRun.OfAsync(config), WrongConfiguration, "java.env");
    }

    public void Dispose() => _home.Dispose();

    private static void AssertRefused(QuollRun run, int exitCode, params string[] parts)
    {
        Assert.True(run.ExitCode == exitCode, $"exit code {run.ExitCode}\n{run.Output}");
        Assert.All(parts, part => Assert.Contains(part, run.Output, StringComparison.Ordinal));
        Assert.DoesNotContain("Unhandled", run.Output, StringComparison.Ordinal);
    }

    private string Config(params string[] lines)
    {
        var path = _home.File("zoo.cfg");
        File.WriteAllLines(path, ["admin.enableServer=false", .. lines]);
        return path;
    }
}
