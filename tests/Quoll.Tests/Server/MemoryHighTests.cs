using Microsoft.Extensions.Logging.Abstractions;
using Quoll.Protocol.Platform;
using Quoll.Server;
using Quoll.Server.Host;

namespace Quoll.Tests.Server;

public sealed class MemoryHighTests : IDisposable
{
    private static readonly ProcessMemory Memory = new(768 << 20, 921 << 20, High: 512 << 20);
    private readonly DirectoryInfo _mount = Directory.CreateTempSubdirectory("quoll-cgroup-");

    [Theory]
    [InlineData("0::/slice/unit", "/", 1000L)]
    [InlineData("0::/pod/slice/unit", "/pod", 1000L)]
    [InlineData("0::/", "/", null)]
    [InlineData("0::/slice/unit", "/pod", null)]
    [InlineData("4:memory:/slice/unit", "/", null)]
    public void The_lowest_limit_of_the_group_and_its_ancestors_counts(string group, string root, long? expected)
    {
        _mount.CreateSubdirectory("slice/unit");
        foreach (var (path, limit) in new[] { ("", "max"), ("slice", "1000"), ("slice/unit", "2000") })
            File.WriteAllText(Path.Combine(_mount.FullName, path, "memory.high"), $"{limit}\n");

        string[] mounts = [$"46 36 0:42 {root} {MountPoint()} rw - cgroup2 cgroup2 rw"];

        Assert.Equal(expected, ControlGroup.MemoryHigh([group], mounts));
    }

    [Theory]
    [InlineData("cgroup2", "memory.max", "1000", 1000L)]
    [InlineData("cgroup2", "memory.high", "1000", 1000L)]
    [InlineData("cgroup2", "memory.max", "max", null)]
    [InlineData("cgroup", "memory.limit_in_bytes", "1000", null)]
    public void Sockets_count_only_against_the_limits_of_cgroup_v2(string type, string file, string text, long? limit)
    {
        File.WriteAllText(Path.Combine(_mount.FullName, file), $"{text}\n");

        string[] mounts = [$"46 36 0:42 / {MountPoint()} rw - {type} {type} rw"];

        Assert.Equal(limit, ControlGroup.MemoryLimit(["4:memory:/", "0::/"], mounts));
    }

    [Fact]
    public void It_reduces_the_shares_but_not_the_limit_of_the_tree()
    {
        var limits = Memory.Divide();

        Assert.Equal((352, 88, 368), (limits.Usable >> 20, limits.Replies >> 20, limits.TreeSize >> 20));
    }

    [Fact]
    public void It_limits_the_heap_while_the_server_serves_a_tree_that_fits()
    {
        var heap = 0L;
        var limit = new SoftHeapLimit(Memory, NullLogger.Instance, bytes => (heap = bytes >> 20) > 0);
        (bool, long, long)[] steps =
            [(true, 176, 384), (true, 177, 768), (true, 170, 768), (true, 100, 384), (false, 100, 768)];

        foreach (var (serves, tree, expected) in steps)
        {
            limit.Look(serves, tree << 20);
            Assert.Equal(expected, heap);
        }
    }

    [Fact]
    public void The_heap_gives_way_to_the_memory_of_TLS_connections()
    {
        var (heap, memory) = (768L, Memory with { High = null });
        var limit = new SoftHeapLimit(memory, NullLogger.Instance, bytes => (heap = bytes >> 20) > 0);

        foreach (var (native, expected) in new[] { (100L, 768), (400, 528), (390, 528), (0, 768) })
        {
            limit.Look(serves: true, treeSize: 0, native << 20);
            Assert.Equal(expected, heap);
        }
    }

    public void Dispose() => _mount.Delete(recursive: true);

    private string MountPoint()
    {
        Assert.SkipWhen(_mount.FullName.Contains(' '), "a space in the temporary directory would end the field");
        return _mount.FullName;
    }
}
