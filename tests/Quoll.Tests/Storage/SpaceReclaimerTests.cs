using System.Diagnostics;
using System.IO.MemoryMappedFiles;
using Quoll.Protocol.Platform;
using Quoll.Storage;

namespace Quoll.Tests.Storage;

/// <summary>A purge frees a file in steps, but only if nobody else can see the file.</summary>
/// <remarks>A process that another test starts would share the descriptor for a moment, and prevent a lease.</remarks>
[CollectionDefinition(nameof(SpaceReclaimerTests), DisableParallelization = true)]
[Collection(nameof(SpaceReclaimerTests))]
public sealed class SpaceReclaimerTests : IDisposable
{
    private const int Step = SpaceReclaimer.Step;
    private const int Size = 4 * Step;
    private readonly string _root;
    private readonly SpaceReclaimer _reclaimer;
    private readonly List<long> _lengths = [];   // of the deleted file, after each step
    private TimeSpan _now;
    private TimeSpan _timePerStep = TimeSpan.FromSeconds(1);
    private long _free = long.MaxValue;
    private Action _afterStep = () => { };

    public SpaceReclaimerTests()
    {
        Assert.SkipUnless(HeldFile.IsSupportedIn(Path.GetTempPath()), "needs ext4, XFS or Btrfs");
        _root = Directory.CreateTempSubdirectory("quoll-").FullName;
        _reclaimer = new SpaceReclaimer { Clock = new DerivedClock(() => _now), Sleep = Rest, FreeSpace = _ => _free };
        var bytes = new byte[Size];
        new Random(1).NextBytes(bytes);
        using var file = new FileDisk().Create(Log);
        file.Write(0, bytes);
    }

    private string Log => Path.Combine(_root, "log.1");

    private string Other => Path.Combine(_root, "other");

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public async Task An_unused_file_is_freed_in_steps_for_which_the_caller_does_not_wait()
    {
        using var returned = new ManualResetEventSlim();
        _afterStep = () => Assert.True(returned.Wait(TimeSpan.FromSeconds(30), TestContext.Current.CancellationToken));

        var freed = PurgeAsync();
        Assert.False(File.Exists(Log));
        returned.Set();
        await freed;

        Assert.Equal([3 * Step, 2 * Step, Step, 0], _lengths);
        Assert.Null(Descriptor());
    }

    [Fact]
    public async Task A_file_that_this_process_reads_stays_whole()
    {
        using var reader = SharedFiles.OpenRead(Log);

        await PurgeAsync();

        Assert.Equal(Size, reader.Length);
    }

    [Fact]
    public async Task A_file_that_another_process_reads_stays_whole()
    {
        using var cat = Process.Start(new ProcessStartInfo("cat", [Log]) { RedirectStandardOutput = true })!;
        using var copy = new MemoryStream();
        copy.WriteByte((byte)cat.StandardOutput.BaseStream.ReadByte());

        await PurgeAsync();

        await cat.StandardOutput.BaseStream.CopyToAsync(copy, TestContext.Current.CancellationToken);
        Assert.Equal(Size, copy.Length);
    }

    [Fact]
    public async Task A_file_that_is_only_mapped_stays_whole()
    {
        var map = MemoryMappedFile.CreateFromFile(Log, FileMode.Open, null, 0, MemoryMappedFileAccess.Read);
        using var view = map.CreateViewAccessor(0, Size, MemoryMappedFileAccess.Read);
        map.Dispose();

        await PurgeAsync();

        Assert.Empty(_lengths);
    }

    [Theory]
    [InlineData("--physical")]
    [InlineData("--symbolic")]
    public async Task Purging_a_link_leaves_the_file_whole(string kind)
    {
        File.Move(Log, Other);
        using var link = Process.Start("ln", [kind, Other, Log]);
        await link.WaitForExitAsync(TestContext.Current.CancellationToken);
        Assert.True(File.Exists(Log));

        await PurgeAsync();

        Assert.False(File.Exists(Log));
        Assert.Equal(Size, new FileInfo(Other).Length);
    }

    [Fact]
    public async Task A_file_is_not_truncated_unless_its_deletion_is_durable()
    {
        await _reclaimer.Delete([Log], () => false);

        Assert.Empty(_lengths);
        Assert.Null(Descriptor());
    }

    [Fact]
    public async Task A_failed_directory_sync_is_reported_and_closes_the_file()
    {
        await Assert.ThrowsAsync<IOException>(() => _reclaimer.Delete([Log], () => throw new IOException()));

        Assert.Empty(_lengths);
        Assert.Null(Descriptor());
    }

    [Fact]
    public void A_nearly_full_disk_gets_the_space_immediately()
    {
        _free = SpaceReclaimer.MinFreeSpace - 1;

        Assert.True(PurgeAsync().IsCompletedSuccessfully);
        Assert.Null(Descriptor());
    }

    [Theory]
    [InlineData("little space")]
    [InlineData("a refused write")]
    [InlineData("the time limit")]
    [InlineData("a broken lease")]
    public async Task The_steps_end_early_because_of(string reason)
    {
        const int NonBlocking = 0x800;
        _afterStep = reason switch
        {
            "little space" => () => _free = 0,
            "a refused write" => _reclaimer.OnDiskFull,
            "the time limit" => () => _now += SpaceReclaimer.TimeLimit,
            _ => () => Assert.Equal(-1, Libc.Open(Descriptor()!, NonBlocking)),
        };

        await PurgeAsync();

        Assert.Equal(3 * Step, Assert.Single(_lengths.Distinct()));
        Assert.Null(Descriptor());
    }

    [Fact]
    public async Task A_slow_disk_gets_larger_steps()
    {
        _timePerStep = SpaceReclaimer.TimeLimit * 0.4;

        await PurgeAsync();

        Assert.Equal([3 * Step, 0], _lengths);
    }

    private Task PurgeAsync() => ((IDisk)new FileDisk { Reclaimer = _reclaimer }).Purge([Log], [_root]);

    private string? Descriptor() => Directory.GetFileSystemEntries("/proc/self/fd")
        .FirstOrDefault(link => new FileInfo(link).LinkTarget == $"{Log} (deleted)");

    // Opening the file to learn its length would break the lease.
    private void Rest(TimeSpan time)
    {
        const int WantsSize = 0x200, SizeWord = 5;
        _now += time + _timePerStep;
        if (Descriptor() is not { } path)
            return;
        var status = new ulong[32];
        Assert.Equal(0, Libc.Stat(Libc.CurrentDirectory, path, 0, WantsSize, status));
        if (status[SizeWord] == Size)
            return;
        _lengths.Add((long)status[SizeWord]);
        _afterStep();
    }
}
