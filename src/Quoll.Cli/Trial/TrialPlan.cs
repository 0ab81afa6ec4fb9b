using System.Globalization;
using System.Net;
using Quoll.Server.Config;

namespace Quoll.Cli.Trial;

/// <summary>The directories, ports and settings of the servers of <c>serve --ensemble</c>.</summary>
internal sealed class TrialPlan
{
    private const int QuorumOffset = 700;
    private const int ElectionOffset = 1700;

    /// <summary>Server 1 gets the value of these keys, and each further server the next port.</summary>
    private static readonly string[] PortKeys =
    [
        "clientPort", "secureClientPort", "admin.serverPort", "metricsProvider.httpPort", "metricsProvider.httpsPort",
    ];

    private static readonly string[] RefusedKeys =
        ["clientPortAddress", "dataLogDir", "dynamicConfigFile", "observerMasterPort", "audit.file"];

    private readonly Dictionary<string, string> _settings = new()
    {
        ["dataDir"] = ServerConfigReader.DefaultDataDir,
        ["clientPort"] = "2181",
        ["admin.serverPort"] = "8080",
        ["tickTime"] = "2000",
        ["initLimit"] = "10",
        ["syncLimit"] = "5",
    };

    /// <exception cref="UsageException">The size or a setting does not fit.</exception>
    public TrialPlan(int size, IEnumerable<KeyValuePair<string, string>> overrides)
    {
        if (size is < 2 or > 9)
            throw new UsageException($"--ensemble {size}: expected 2 to 9 servers");
        Ids = [.. Enumerable.Range(1, size)];
        foreach (var (key, value) in overrides)
            Set(ConfigKeys.Canonical(key), value);

        // Another size on the same data would be a change of members, which can make a second quorum.
        Directory = Path.GetFullPath(Path.Combine(_settings["dataDir"], $"ensemble-{size}"));
    }

    public IReadOnlyList<int> Ids { get; }

    public string Directory { get; }

    /// <summary>True if the user has chosen no log level, so that routine messages are hidden.</summary>
    public bool IsQuiet => !_settings.ContainsKey("logLevel");

    public string DirectoryOf(int id) => Path.Combine(Directory, $"server-{id}");

    public string AddressOf(int id) => $"127.0.0.1:{PortOf("clientPort", id)}";

    /// <summary>The ports for clients, for the quorum and for elections.</summary>
    public int[] PortsOf(int id) =>
        [.. new[] { 0, QuorumOffset, ElectionOffset }.Select(offset => PortOf("clientPort", id) + offset)];

    public List<KeyValuePair<string, string>> SettingsOf(int id)
    {
        var own = new Dictionary<string, string>(_settings) { ["dataDir"] = DirectoryOf(id) };
        foreach (var key in PortKeys.Where(_settings.ContainsKey))
            own[key] = $"{PortOf(key, id)}";
        foreach (var member in Ids)
            own[$"server.{member}"] = $"127.0.0.1:{string.Join(':', PortsOf(member)[1..])};{AddressOf(member)}";
        return [.. own];
    }

    private int PortOf(string key, int id) => int.Parse(_settings[key], CultureInfo.InvariantCulture) + id - 1;

    /// <summary>Sets a key on all servers.</summary>
    public void Set(string key, string value)
    {
        if (RefusedKeys.Contains(key) || EnsembleLines.IsOne(key))
            throw new UsageException($"--set {key} does not work with --ensemble: start each server separately");
        var last = IPEndPoint.MaxPort + 1 - Ids.Count - (key == "clientPort" ? ElectionOffset : 0);
        var isPort = int.TryParse(value, CultureInfo.InvariantCulture, out var port) && port > 0 && port <= last;
        if (PortKeys.Contains(key) && !isPort)
            throw new UsageException($"--set {key}={value}: expected the port of the first server, from 1 to {last}");
        _settings[key] = value;
    }
}
