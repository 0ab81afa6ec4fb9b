using System.Net.Security;
using Quoll.Cli.Platform;
using Quoll.Client;
using Quoll.Server.Config;
using Quoll.Server.Tls;

namespace Quoll.Cli;

/// <summary>
/// The file that <c>zkCli.sh -client-configuration</c> reads: how a client uses TLS, and logs in by SASL. So one file serves all tools.
/// </summary>
/// <param name="Tls">The options for TLS; null if the file does not turn it on.</param>
/// <param name="Login">The user who logs in; null if the file names none.</param>
/// <param name="KerberosFile">The <c>krb5.conf</c>; null for that of the system.</param>
internal sealed record ClientConfiguration(Func<SslClientAuthenticationOptions>? Tls, Credential? Login, string? KerberosFile)
{
    /// <summary>Without this key, the paths of stores are relative to the working directory, as in Java.</summary>
    public const string RelativeKey = "storesRelativeToFile";

    private const string Flags = "CLIENT_JVMFLAGS";

    /// <param name="path">The file; null or empty if there is none.</param>
    /// <param name="flags">The flags that <c>zkCli.sh</c> would pass to Java. The file overrides their properties.</param>
    /// <param name="warn">Receives a warning for each unknown TLS key.</param>
    /// <param name="callsOnlyServers">This process will use TLS for nothing else.</param>
    /// <exception cref="UsageException">The file can't be read, or has an invalid value.</exception>
    public static ClientConfiguration Read(
        string? path, string? flags = null, Action<string>? warn = null, bool callsOnlyServers = false)
    {
        var settings = new Dictionary<string, Setting>(StringComparer.Ordinal);
        var properties = JavaProperties.In(flags ?? "").Where(flag => flag.IsOfZooKeeper);
        foreach (var setting in properties.Select(flag => JvmFlags.SettingOf(flag, new ShellText("", Flags))).Concat(ReadFile(path)))
            settings[setting.Key] = setting;
        foreach (var unknown in settings.Values.Where(IsUnknownTlsKey))
        {
            var question = ConfigKeys.Nearest(unknown.Key) is { } near ? $"; did you mean {near}?" : ".";
            warn?.Invoke(
                $"{PlaceOf(unknown)}: {unknown.Key} is not a key of ZooKeeper or Quoll and has no effect{question}");
        }

        var kerberosFile = settings.TryGetValue(SaslKeys.KerberosFile, out var named) ? SaslKeys.PathOf(named.Value) : null;
        return new ClientConfiguration(
            ReadTls(settings, callsOnlyServers), new ClientLogin(settings).Read(), kerberosFile);
    }

    /// <summary>Reads a truth value; null if the key is not set.</summary>
    /// <exception cref="UsageException">The value is invalid.</exception>
    public static bool? FlagIn(Dictionary<string, Setting> settings, string key) => settings.TryGetValue(key, out var at)
        ? KeyKinds.ReadFlag(at.Value) ?? throw new UsageException($"{PlaceOf(at)}: {key}={at.Value}: expected true or false")
        : null;

    // Other keys may be meant for an application that shares the file.
    private static bool IsUnknownTlsKey(Setting setting) =>
        setting.Key.StartsWith("ssl.", StringComparison.Ordinal) && ConfigKeys.Find(setting.Key) is null;

    private static string PlaceOf(Setting setting) => setting.Line is { } line ? $"{setting.File}:{line}" : $"{setting.File}";

    private static string BesideItsFile(Setting setting) =>
        setting is { IsJavaProperty: false, File: { } file, Value: not "" }
        && setting.Key.Split('.')[^1] is "location" or "passwordPath"
            ? Path.Combine(Path.GetDirectoryName(Path.GetFullPath(file))!, setting.Value)
            : setting.Value;

    private static IEnumerable<Setting> ReadFile(string? path)
    {
        if (string.IsNullOrEmpty(path))
            return [];
        ZooCfgFile file;
        try
        {
            file = ZooCfgFile.Parse(File.ReadAllBytes(path));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new UsageException($"--client-configuration {path}: {e.Message}");
        }

        foreach (var fault in file.Faults)
            throw new UsageException($"{path}:{fault.Line}: {fault.Key}: {fault.Message}");
        return file.Entries.Select(entry => new Setting(ConfigKeys.Canonical(entry.Key), entry.Value, path, entry.Line));
    }

    private static Func<SslClientAuthenticationOptions>? ReadTls(
        Dictionary<string, Setting> settings, bool callsOnlyServers)
    {
        // Java's client would connect without TLS, and send passwords in clear. Flags may be those of a server.
        var isOn = FlagIn(settings, "client.secure");
        var inFile = settings.Values.FirstOrDefault(at => !at.IsJavaProperty && at.Key.StartsWith("ssl.", StringComparison.Ordinal));
        if (isOn is null && inFile is not null)
            throw new UsageException($"{inFile.File}: client.secure is missing: set it to true to use TLS, or to false");
        if (isOn is not true)
            return null;

        var options = TlsKeys.ClientDefaults;
        var isRelative = FlagIn(settings, RelativeKey) == true;
        foreach (var setting in settings.Values)
        {
            if (TlsKeys.All.FirstOrDefault(known => known.Name == setting.Key) is { } known)
            {
                options = known.Apply(options, isRelative ? BesideItsFile(setting) : setting.Value)
                    ?? throw new UsageException($"{PlaceOf(setting)}: {setting.Key}: expected {known.Expected}");
            }
        }

        try
        {
            var tls = options.Tls.Clients;
            if (tls.ChecksRevocation)
                SocketSettings.AllowBlocking();
            else if (callsOnlyServers && tls.Stores.TrustPath is not null)
                SystemCas.Hide();
            var stores = new TlsStores(tls.Stores, TimeProvider.System);
            var security = new ConnectionSecurity(tls, stores);
            return () =>
            {
                stores.Look();   // the prompt may run for longer than a certificate is valid
                return security.ToServer();
            };
        }
        catch (KeyStoreException e)
        {
            throw new UsageException($"{settings["client.secure"].File}: {e.Message}");
        }
    }
}
