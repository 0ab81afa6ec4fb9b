using System.Diagnostics;

namespace Quoll.Server.Status;

/// <summary>Numbers about this process for Prometheus, with the names of its client libraries and of .NET.</summary>
internal static class ProcessMetrics
{
    public static IEnumerable<Reading> Of(OpenFiles files)
    {
        using var process = Process.GetCurrentProcess();
        return
        [
            Reading.Seconds("process_cpu_seconds_total", process.TotalProcessorTime, ReadingKind.Counter),
            Reading.Seconds("process_start_time_seconds", process.StartTime.ToUniversalTime() - DateTime.UnixEpoch, ReadingKind.Gauge),
            Reading.Gauge("process_resident_memory_bytes", process.WorkingSet64),
            Reading.Gauge("process_virtual_memory_bytes", process.VirtualMemorySize64),
            Reading.Gauge("process_open_fds", files.Open), Reading.Gauge("process_max_fds", files.Max),
            Reading.Gauge("dotnet_gc_last_collection_heap_size_bytes", GC.GetGCMemoryInfo().HeapSizeBytes),
            Reading.Seconds("dotnet_gc_pause_time_seconds_total", GC.GetTotalPauseDuration(), ReadingKind.Counter),
            Reading.Gauge("dotnet_thread_pool_thread_count", ThreadPool.ThreadCount),
        ];
    }
}
