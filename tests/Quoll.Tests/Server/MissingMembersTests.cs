using Microsoft.Extensions.Logging;
using Quoll.Server.Config;
using Quoll.Server.Host;
using Quoll.Storage;

namespace Quoll.Tests.Server;

/// <summary><c>standaloneEnabled=false</c> without any <c>server.N</c> entry, as a failed template leaves it.</summary>
public sealed class MissingMembersTests : ILogger, IDisposable
{
    private const string Guard = "standaloneEnabled=false";

    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("quoll-members-");
    private readonly List<string> _warnings = [];

    private string DynamicFile => Path.Combine(_root.FullName, "zoo.cfg.dynamic");

    [Theory]
    [InlineData("currentEpoch", false)]
    [InlineData("acceptedEpoch", false)]
    [InlineData("currentEpoch", true)]
    public void A_member_is_refused_and_no_file_changes(string epochFile, bool hasDynamicFile)
    {
        AddToData(epochFile);
        File.WriteAllText(DynamicFile, "");
        var checks = ChecksOf(Guard, hasDynamicFile ? "dynamicConfigFile=" + DynamicFile.Replace('\\', '/') : "");
        var before = AllFiles();

        var refusal = Assert.Throws<StorageException>(checks.Run).Message;

        var list = hasDynamicFile ? "zoo.cfg.dynamic" : "zoo.cfg";
        Assert.Contains($"{list} has no server.N entries. Restore these", refusal, StringComparison.Ordinal);
        Assert.Contains($"remove {Guard}", refusal, StringComparison.Ordinal);
        Assert.Equal(before, AllFiles());
    }

    [Theory]
    [InlineData]
    [InlineData("currentEpoch", "acceptedEpoch", MemberNotes.Alone)]
    public void A_new_server_and_a_former_member_that_runs_alone_already_start_with_a_warning(params string[] files)
    {
        Array.ForEach(files, AddToData);

        ChecksOf(Guard).Run();

        Assert.Contains("this server runs standalone", Assert.Single(_warnings), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData]
    [InlineData("standaloneEnabled=true")]
    [InlineData(Guard, "server.1=127.0.0.1:2888:3888", "initLimit=10", "syncLimit=5")]
    public void A_member_starts_without_the_key_or_as_the_only_voter(params string[] lines)
    {
        AddToData("currentEpoch");
        File.WriteAllText(Path.Combine(_root.FullName, "myid"), "1");

        ChecksOf(lines).Run();

        Assert.Empty(_warnings);
    }

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

    void ILogger.Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception,
        Func<TState, Exception?, string> formatter) => _warnings.Add(formatter(state, exception));

    public void Dispose() => _root.Delete(recursive: true);

    private void AddToData(string name) =>
        File.WriteAllText(Path.Combine(_root.CreateSubdirectory(DataFiles.Version).FullName, name), "1");

    private List<string> AllFiles() =>
    [
        .. _root.EnumerateFileSystemInfos("*", SearchOption.AllDirectories)
            .Select(entry => $"{entry.FullName} {entry.LastWriteTimeUtc.Ticks}").Order(),
    ];

    private StartChecks ChecksOf(params string[] lines)
    {
        var file = Path.Combine(_root.FullName, "zoo.cfg");
        File.WriteAllLines(file, [$"dataDir={_root.FullName.Replace('\\', '/')}", "clientPort=2181", .. lines]);
        return new StartChecks(new ConfigSource(file, [], _ => null).Read().Config!, this);
    }
}
