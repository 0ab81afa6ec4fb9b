namespace Quoll.Interop.Search;

/// <summary>A new cgroup below that of this process, with a memory limit and without swap.</summary>
internal sealed class MemoryCgroup : IDisposable
{
    private const string Mount = "/sys/fs/cgroup";

    private readonly string _path;

    /// <exception cref="IOException">The machine has no memory controller for such a cgroup.</exception>
    /// <exception cref="UnauthorizedAccessException">The user may not create it.</exception>
    public MemoryCgroup(string name, long bytes)
    {
        // A line has an id, the controllers and the path. That of cgroup v2 names no controller.
        var own = File.ReadLines("/proc/self/cgroup").Select(line => line.Split(':', 3))
            .ToDictionary(fields => fields[1], fields => fields[2]);
        var isV1 = own.TryGetValue("memory", out var path);
        var parent = isV1 ? $"{Mount}/memory{path}" : Mount + own.GetValueOrDefault("");
        if (!File.Exists($"{parent}/cgroup.procs"))
            throw new IOException($"{parent} is not a cgroup");
        _path = Directory.CreateDirectory($"{parent}/{name}").FullName;
        try
        {
            if (!TrySet(isV1 ? "memory.limit_in_bytes" : "memory.max", bytes))
                throw new IOException($"{parent} does not enable the memory controller for its children");
            TrySet(isV1 ? "memory.swappiness" : "memory.swap.max", 0);
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    /// <summary>The words that run a command in this cgroup. The command keeps their process id.</summary>
    public string[] Prefix => ["sh", "-c", "echo $$ > \"$0\" && exec \"$@\"", $"{_path}/cgroup.procs"];

    public void Dispose() => Directory.Delete(_path);

    private bool TrySet(string name, long value)
    {
        if (!File.Exists($"{_path}/{name}"))
            return false;
        File.AppendAllText($"{_path}/{name}", $"{value}");
        return true;
    }
}
