using Microsoft.Extensions.Logging;
using Quoll.Protocol.Platform;
using Quoll.Server.Audit;
using Quoll.Server.Config;
using Quoll.Server.Files;
using Quoll.Server.Host;
using Quoll.Storage;

namespace Quoll.Tests.Storage;

/// <summary>The owners of the files that a server creates when it runs as root.</summary>
public sealed class FolderOwnerTests : ILogger, IDisposable
{
    private const uint Root = 0, Service = 4001, Other = 4002;
    private readonly List<string> _warnings = [];
    private readonly string _root;
    private readonly string _data;
    private readonly FileDisk _disk;

    public FolderOwnerTests()
    {
        Assert.SkipUnless(FolderOwner.IsRoot, "only root on Linux can give a file to another user");
        _root = Directory.CreateTempSubdirectory("quoll-owner-").FullName;
        _data = Folder(Path.Combine(_root, "data"), Service);
        _disk = new FileDisk { Owner = new(_warnings.Add) };
    }

    private string Version => Path.Combine(_data, DataFiles.Version);

    [Fact]
    public void New_files_folders_and_locks_belong_to_the_owner_of_the_data_directory()
    {
        var audit = Path.Combine(_data, "audit.log");
        using var directory = new DataDirectory(new() { DataDir = _data, LogDir = $"{_data}/own/logs" }, _disk);

        SmallFile.Save(_disk, Version, "currentEpoch", "1"u8);
        ((IDisk)_disk).Background.Create($"{Version}/snapshot.1").Dispose();
        new AsideFolder(_disk, "aside.1").Take($"{Version}/snapshot.1");
        new AuditFile(audit, _disk.Owner).Append("line"u8);

        var entries = Directory.GetFileSystemEntries(_data, "*", SearchOption.AllDirectories);
        Assert.Equal(11, entries.Length);
        Assert.All(entries, entry => Assert.Equal((Service, Service), OwnerOf(entry)));
        Assert.Equal(("1", "line"), (File.ReadAllText($"{Version}/currentEpoch"), File.ReadAllText(audit)));
        Assert.True(OperatingSystem.IsLinux() && !File.GetUnixFileMode(audit).HasFlag(UnixFileMode.OtherRead));
        Assert.Empty(_warnings);
    }

    [Fact]
    public void A_link_in_place_of_a_temporary_file_is_removed_and_its_target_is_untouched()
    {
        var system = Path.Combine(_root, "shadow");
        File.WriteAllText(system, "secret");
        File.CreateSymbolicLink($"{_data}/currentEpoch.tmp", system);

        SmallFile.Save(_disk, _data, "currentEpoch", "1"u8);

        Assert.Equal(("secret", Root), (File.ReadAllText(system), OwnerOf(system).User));
        Assert.Equal(Service, OwnerOf($"{_data}/currentEpoch").User);
    }

    [Theory]
    [InlineData(Root)]
    [InlineData(Other)]
    public void Behind_a_link_in_place_of_a_folder_a_file_goes_to_the_owner_of_the_real_folder(uint user)
    {
        var real = Folder(Path.Combine(_root, DataFiles.Version), user);
        Directory.CreateSymbolicLink(Version, real);

        using var directory = new DataDirectory(new() { DataDir = _data, LogDir = _data }, _disk);
        SmallFile.Save(_disk, Version, "currentEpoch", "1"u8);

        Assert.Equal((user, user), (OwnerOf(real).User, OwnerOf($"{real}/currentEpoch").User));
    }

    [Fact]
    public void A_new_folder_that_was_replaced_by_a_link_does_not_change_hands()
    {
        var real = Folder(Path.Combine(_root, DataFiles.Version), Root);
        Directory.CreateSymbolicLink(Version, real);

        var isGiven = FileIdentity.Of(_data)!.Value.TryCopyOwnerToEmptyFolder(Version, isChild: true);

        Assert.Equal((false, Root), (isGiven, OwnerOf(real).User));
    }

    [Fact]
    public void Existing_files_and_the_targets_of_links_keep_their_owner()
    {
        var (system, lockFile) = (Path.Combine(_root, "nologin"), Path.Combine(_data, DataDirectory.LockName));
        Directory.CreateDirectory(Version);
        File.WriteAllText($"{_data}/audit.log", "");
        File.CreateSymbolicLink(lockFile, system);

        using var directory = new DataDirectory(new() { DataDir = _data, LogDir = _data }, _disk);
        new AuditFile($"{_data}/audit.log", _disk.Owner).Append("line"u8);

        Assert.All([Version, system, $"{_data}/audit.log"], path => Assert.Equal(Root, OwnerOf(path).User));
    }

    [Fact]
    public void The_files_of_a_tool_stay_with_root()
    {
        using var directory = new DataDirectory(new() { DataDir = _data, LogDir = _data }, new FileDisk());

        Assert.Equal((Root, Root), (OwnerOf(Version).User, OwnerOf($"{_data}/{DataDirectory.LockName}").User));
    }

    [Theory]
    [InlineData("version-2", "version-2")]
    [InlineData("version-2/log.1", "version-2")]
    [InlineData("quoll.lock", "quoll.lock")]
    [InlineData("audit.log", "audit.log")]
    public void A_start_warns_of_a_file_of_root_that_would_stop_the_owner(string path, string entry)
    {
        Folder(Version, path == DataFiles.Version ? Root : Service);
        if (path != DataFiles.Version)
            File.WriteAllText($"{_data}/{path}", "");

        Check(_data);

        Assert.StartsWith($"{_data}/{path} belongs to root", Assert.Single(_warnings), StringComparison.Ordinal);
        Assert.EndsWith($"sudo chown -R 4001:4001 {_data}/{entry}", _warnings[0], StringComparison.Ordinal);
    }

    [Fact]
    public void A_start_does_not_warn_in_a_directory_of_root()
    {
        var data = Folder($"{_root}/own", Root);
        File.WriteAllText($"{Folder($"{data}/version-2", Root)}/log.1", "");

        Check(data);

        Assert.Empty(_warnings);
    }

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

    void ILogger.Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception,
        Func<TState, Exception?, string> formatter) => _warnings.Add(formatter(state, exception));

    public void Dispose() => Directory.Delete(_root, recursive: true);

    private static (uint User, uint Group) OwnerOf(string path) =>
        (FileIdentity.Of(path)!.Value.User, FileIdentity.Of(path)!.Value.Group);

    private static string Folder(string path, uint user)
    {
        Directory.CreateDirectory(path);
        Assert.True(new FileIdentity(0, 0, user, user).TryCopyOwnerToEmptyFolder(path));
        return path;
    }

    private void Check(string data)
    {
        var source = new ConfigSource(null, [new("dataDir", data), new("audit.enable", "true")], _ => null);
        new StartChecks(source.Read().Config!, this).Run();
    }
}
