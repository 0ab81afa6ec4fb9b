using System.Globalization;

namespace Quoll.Interop.Servers;

/// <summary>The ports that a server opens after the one for plain clients: for TLS, operators and metrics.</summary>
internal static class FurtherPorts
{
    /// <summary>Returns the ports that the lines of a zoo.cfg turn on and give a number.</summary>
    public static int[] In(IEnumerable<string> lines)
    {
        var settings = lines.Select(line => line.Split('=', 2, StringSplitOptions.TrimEntries))
            .Where(parts => parts.Length == 2)
            .ToLookup(parts => parts[0], parts => parts[1]);
        List<string> keys = ["secureClientPort"];
        if (Value("admin.enableServer") != "false")
            keys.Add("admin.serverPort");
        if (Value("metricsProvider.className").EndsWith("PrometheusMetricsProvider", StringComparison.Ordinal))
            keys.AddRange("metricsProvider.httpPort", "metricsProvider.httpsPort");
        return [.. keys.Select(Number).Where(port => port > 0)];

        string Value(string key) => settings[key].LastOrDefault("");

        int Number(string key) => int.TryParse(Value(key), CultureInfo.InvariantCulture, out var port) ? port : 0;
    }
}
