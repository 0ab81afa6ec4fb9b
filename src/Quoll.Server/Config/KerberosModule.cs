using Quoll.Protocol.Sasl;

namespace Quoll.Server.Config;

/// <summary>Reads the options of Java's login module for Kerberos in a JAAS file.</summary>
internal static class KerberosModule
{
    public static bool Is(JaasModule module) => module.ClassName.EndsWith(".Krb5LoginModule", StringComparison.Ordinal);

    /// <summary>The service to which others log in. Returns null, and reports a fault, if its keys are not named.</summary>
    public static KerberosIdentity? ServiceOf(JaasModule module, Action<string> onFault)
    {
        if (!IsTrue(module, "useKeyTab"))
            onFault("a server needs useKeyTab=true, and the path of its keytab in the option keyTab");
        else if (module.Options.GetValueOrDefault("principal") is not { Length: > 0 } principal)
            onFault("principal is missing: set it to the server's Kerberos principal, such as zookeeper/host@REALM");
        else if (KeytabOf(module, onFault, out var keytab))
            return new KerberosIdentity { Principal = principal == "*" ? null : principal, Keytab = keytab };
        return null;
    }

    /// <summary>The user who logs in. Returns null, and reports a fault, if the named file does not exist.</summary>
    public static KerberosIdentity? UserOf(JaasModule module, Action<string> onFault)
    {
        string? keytab = null;
        if (IsTrue(module, "useKeyTab") && !KeytabOf(module, onFault, out keytab))
            return null;
        return new KerberosIdentity
        {
            Principal = module.Options.GetValueOrDefault("principal"),
            Keytab = keytab,
            Cache = module.Options.GetValueOrDefault("ticketCache"),
        };
    }

    private static bool IsTrue(JaasModule module, string option) =>
        module.Options.GetValueOrDefault(option)?.Equals("true", StringComparison.OrdinalIgnoreCase) == true;

    // Without an option, the file is that of the system.
    private static bool KeytabOf(JaasModule module, Action<string> onFault, out string? keytab)
    {
        keytab = module.Options.GetValueOrDefault("keyTab");
        if (keytab?.StartsWith("file:", StringComparison.OrdinalIgnoreCase) == true)
            keytab = keytab["file:".Length..];
        if (keytab is null || File.Exists(keytab))
            return true;
        onFault($"keyTab={keytab}: file not found");
        return false;
    }
}
