using System.Globalization;
using Quoll.Core;
using Quoll.Protocol.Platform;

namespace Quoll.Server;

/// <summary>The memory that this process may use, in bytes.</summary>
/// <param name="MaxHeap">.NET's limit: the machine's memory, 75% of a container's, or the operator's.</param>
/// <param name="Physical">The use at which .NET considers the machine or the container full, usually 90%.</param>
/// <param name="High">The cgroup's <c>memory.high</c>, above which the kernel throttles the process.</param>
internal sealed record ProcessMemory(long MaxHeap, long Physical, long? High)
{
    /// <summary>The smallest heap that .NET itself chooses for a container.</summary>
    private const long MinHeap = 20 * 1024 * 1024;

    /// <summary>The program's code, its stacks and the runtime's tables.</summary>
    private const long Program = 16 * 1024 * 1024;

    /// <summary>The usual heap of an embedded server.</summary>
    private const long GuestHeap = 256 * 1024 * 1024;

    public static ProcessMemory Own { get; } = Read();

    /// <summary>A sandbox may deny access to the cgroup's files, and the server must start there, too.</summary>
    public string? WhyHighIsUnknown { get; init; }

    /// <summary>
    /// The limit against which the buffers of sockets count, too; null if there is none. They do not count against a
    /// limit of the heap or of cgroup v1, and the kernel itself limits their share of a whole machine.
    /// </summary>
    public long? LimitWithSockets { get; init; }

    /// <summary>The heap from which the shares derive.</summary>
    public long Heap => High is { } high ? Math.Min(MaxHeap, Math.Max(high / 4 * 3, MinHeap)) : MaxHeap;

    /// <summary>The largest heap that fits beside so many bytes of OpenSSL's.</summary>
    public long HeapBeside(long native) => Math.Clamp(Physical - Program - native, MaxHeap - native, MaxHeap);

    /// <summary>The tree keeps the limit of <see cref="MaxHeap"/>, so no write fails earlier.</summary>
    /// <param name="treeSize">The operator's limit for the tree; 0 if there is none.</param>
    public MemoryLimits Divide(long treeSize = 0)
    {
        var ofTree = MemoryLimits.Of(MaxHeap, treeSize);
        return MemoryLimits.Of(Heap, ofTree.TreeSize) with
        {
            OversizedTree = ofTree.OversizedTree,
            LargestAnswer = ofTree.Replies,
            Process = Math.Min(Physical - Program, MaxHeap / 2 * 3),
            Outside = Math.Max(Math.Min(Physical, (High ?? long.MaxValue) / 10 * 9) - Program - Heap, 0),
        };
    }

    /// <summary>The part for a server that shares the process with an application.</summary>
    /// <param name="treeSize">The operator's limit for the tree, which may need a larger part; 0 for none.</param>
    public ProcessMemory OfGuest(long treeSize)
    {
        var needed = treeSize > 0 ? MemoryLimits.HeapFor(Math.Min(treeSize, MaxHeap)) : 0;
        var heap = Math.Clamp(needed, Math.Min(GuestHeap, MaxHeap / 4), MaxHeap);
        return new ProcessMemory(heap, Math.Min((heap / 2 * 3) + Program, Physical), High: null);
    }

    private static ProcessMemory Read()
    {
        string[] settings = ["DOTNET_GCHeapHardLimit", "DOTNET_GCHeapHardLimitPercent"];
        var isExplicit = settings.Any(name => !string.IsNullOrEmpty(Environment.GetEnvironmentVariable(name)));
        var info = GC.GetGCMemoryInfo();
        var memory = new ProcessMemory(info.TotalAvailableMemoryBytes, info.HighMemoryLoadThresholdBytes, High: null);
        try
        {
            memory = memory with { LimitWithSockets = DeclaredLimit() ?? ControlGroup.MemoryLimit() };
            return isExplicit ? memory : memory with { High = ControlGroup.MemoryHigh() };
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return memory with { WhyHighIsUnknown = e.Message };
        }
    }

    // With this setting of .NET, an operator states the size of a container that the process cannot detect.
    private static long? DeclaredLimit()
    {
        var text = Environment.GetEnvironmentVariable("DOTNET_GCTotalPhysicalMemory");
        var isSet = long.TryParse(text, NumberStyles.HexNumber, CultureInfo.InvariantCulture, out var bytes);
        return isSet && bytes > 0 ? bytes : null;
    }
}
