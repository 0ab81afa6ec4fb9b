using Quoll.Client;
using Quoll.Protocol.Platform;
using Quoll.Server.Config;

namespace Quoll.Cli;

/// <summary>The user for a login by SASL. The keys of Apache's client name the section of a JAAS file that has it.</summary>
internal sealed class ClientLogin(Dictionary<string, Setting> settings)
{
    /// <summary>Returns the user; null if the client does not log in.</summary>
    /// <exception cref="UsageException">The JAAS file has no user.</exception>
    public Credential? Read()
    {
        if (!settings.TryGetValue(SaslKeys.LoginFile, out var named) || ClientConfiguration.FlagIn(settings, "sasl.client") == false)
            return null;
        var file = SaslKeys.PathOf(named.Value)
            ?? throw new UsageException($"{named.File}: {SaslKeys.LoginFile} must be set to the path of a JAAS file");
        var section = ValueOf("sasl.clientconfig") ?? "Client";
        if (named.IsJavaProperty && ValueOf("sasl.clientconfig") is null && !HasSection(file, section))
            return null;
        var module = ModuleIn(file, section);
        if (KerberosModule.Is(module))
        {
            var user = KerberosModule.UserOf(module, fault => throw new UsageException($"{file}:{module.Line}: {fault}"))!;
            return Credential.ByKerberos(new KerberosOptions
            {
                User = user.Principal,
                Keytab = user.Keytab,
                TicketCache = user.Cache,
                ServerPrincipal = ServerPrincipal(),
            });
        }

        var password = module.Options.GetValueOrDefault("password");
        return module.Options.GetValueOrDefault("username") is { Length: > 0 } name && password is not null
            ? Credential.Sasl(name, password)
            : throw new UsageException($"{file}:{module.Line}: section {section} needs username and password");
    }

    // JVMFLAGS may name the server's file, which has no user for clients, or which they cannot read. Java's client then does not log in.
    private static bool HasSection(string file, string section)
    {
        var report = new ConfigReport();
        var jaas = JaasFile.Read(file, report);
        foreach (var problem in report.Errors)
            Console.Error.WriteLine($"quoll: connecting without a login: {problem}");
        return jaas?.Sections.ContainsKey(section) == true;
    }

    private static JaasModule ModuleIn(string file, string section)
    {
        JaasFile jaas;
        try
        {
            jaas = JaasFile.Parse(StrictText.Decode(File.ReadAllBytes(file)));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new UsageException($"{file}: {e.Message}");
        }

        if (jaas.Fault is { } fault)
            throw new UsageException($"{file}:{fault.Line}: {fault.Message}");
        return jaas.Sections.TryGetValue(section, out var modules)
            ? modules[0]
            : throw new UsageException($"{file}: there is no section {section} with a login module");
    }

    private string? ValueOf(string key) => settings.GetValueOrDefault(key)?.Value;

    private string? ServerPrincipal()
    {
        if (ValueOf("server.principal") is { } principal)
            return principal;
        var name = ValueOf("sasl.client.username") ?? "zookeeper";
        if (ValueOf("server.realm") is { } realm)
            return $"{name}/_HOST@{realm}";
        return name == "zookeeper" ? null : name + "/_HOST";
    }
}
