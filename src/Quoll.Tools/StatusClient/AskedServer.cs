using System.Globalization;
using System.Net.Security;
using Quoll.Server.Status;

namespace Quoll.Tools.StatusClient;

/// <summary>A server's answer to <c>srvr</c>, which every server allows.</summary>
internal sealed record AskedServer(string Server, bool Answers, string Mode, string Version, IReadOnlyDictionary<string, string> Fields)
{
    private const string Mute = "closes the connection; its port may need TLS (--client-configuration)";

    /// <summary>The server has a role, and so serves clients.</summary>
    public bool Serves => Fields.ContainsKey("Mode");

    /// <summary>The server has taken the connection, and closed it without a word. A port for TLS does that to a caller without.</summary>
    public bool IsMute => Mode == Mute;

    /// <summary>The server belongs to an ensemble.</summary>
    public bool HasOthers => Mode is "leader" or "follower" or "observer";

    /// <summary>The server has a role, but answers no requests because its lease has ended.</summary>
    public bool LacksLease => Fields.ContainsKey("Lease");

    /// <summary>The server is Quoll's, and not Apache's.</summary>
    public bool IsQuoll => Field("Zookeeper version").Contains("-quoll-", StringComparison.Ordinal);

    /// <summary>The number of packets received; null if the answer does not contain it.</summary>
    public long? Received => Number(Field("Received"));

    /// <summary>The zxid of the server's last change; null if the answer does not contain it.</summary>
    public long? Zxid => Field("Zxid") is ['0', 'x', .. var hex]
        && long.TryParse(hex, NumberStyles.HexNumber, CultureInfo.InvariantCulture, out var zxid) ? zxid : null;

    /// <summary>Why the server stays out of its ensemble; null unless its history conflicts with the leader's.</summary>
    public string? Conflict => Fields.GetValueOrDefault(ConflictText.Field);

    /// <summary>The reason for a missing answer; empty if there is one.</summary>
    public string Why { get; init; } = "";

    /// <inheritdoc cref="FourLetterWord.AskAsync"/>
    public static async Task<AskedServer> AskAsync(string server, Func<SslClientAuthenticationOptions>? tls, CancellationToken stop)
    {
        var (text, why) = await FourLetterWord.AskAsync(server, "srvr", tls, stop);
        return text is not null
            ? Parse(server, text)
            : new AskedServer(server, false, "no answer", "", new Dictionary<string, string>()) { Why = why };
    }

    public static AskedServer Parse(string server, string text)
    {
        var fields = new Dictionary<string, string>();
        foreach (var line in text.Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            var colon = line.IndexOf(": ", StringComparison.Ordinal);
            if (colon > 0)
                fields[line[..colon]] = line[(colon + 2)..];
        }

        var version = fields.GetValueOrDefault("Zookeeper version", "").Split([',', ' ', '-'])[0];
        var firstLine = text.Trim().Split('\n')[0] is { Length: > 0 } said ? said : Mute;
        return new AskedServer(server, true, fields.GetValueOrDefault("Mode", firstLine), version, fields);
    }

    public string Field(string name) => Fields.GetValueOrDefault(name, "");

    private static long? Number(string text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;
}
