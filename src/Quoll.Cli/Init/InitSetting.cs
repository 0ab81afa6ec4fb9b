using System.Globalization;
using System.Text.RegularExpressions;
using Quoll.Server.Config;

namespace Quoll.Cli.Init;

/// <summary>An argument of <c>--set</c>. An empty value removes the key.</summary>
internal sealed partial record InitSetting(string Key, string Value)
{
    public int? ServerId => Entry().IsMatch(Key) ? int.Parse(Key.Split('.')[1], CultureInfo.InvariantCulture) : null;

    public static InitSetting Parse(string text) => OneLine().Match(text.Trim()) is { Success: true } parts
        ? new(ConfigKeys.Canonical(parts.Groups[1].Value), parts.Groups[2].Value.Trim())
        : throw new UsageException("--set: expected key=value on one line, or key= to remove the key.");

    public UsageException Refusal(string why) => new($"--set {Key}: {why}");

    /// <summary>Null if the setting is valid. Any key in a file can be removed, also a misspelled one.</summary>
    public string? Fault(bool isInFile) => (ConfigKeys.Find(Key), Value) switch
    {
        (_, "") when isInFile => null,
        (null, _) when Entry().IsMatch(Key) || Grouping().IsMatch(Key) => null,
        (null, _) => $"unknown key. {(ConfigKeys.Nearest(Key) is { } near ? $"Did you mean {near}?" : "")}".TrimEnd(),
        (_, "") => null,
        ({ Name: "runAlone" or "dynamicConfigFile" }, _) => "this key belongs to one machine, and is set only there.",
        ({ Support: not KeySupport.Supported } key, _) => $"Quoll does not use this key: {key.Instead}",
        var (key, _) => key.Apply(new ServerConfig(), Value) is null ? $"expected {key.Expected}." : null,
    };

    [GeneratedRegex(@"\A([\w.-]+) *=([^\p{Cc}\p{Zl}\p{Zp}]*)\z")]
    private static partial Regex OneLine();

    [GeneratedRegex(@"\Aserver\.[1-9][0-9]{0,2}\z")]
    private static partial Regex Entry();

    [GeneratedRegex(@"\A(group|weight)\.[0-9]+\z")]
    private static partial Regex Grouping();
}
