using System.Runtime.InteropServices;
using Quoll.Protocol.Platform;

namespace Quoll.Protocol.Sasl;

/// <summary>
/// The keys of a service, or the ticket of a user. The library reads the files again for each login, so they can be renewed.
/// </summary>
internal sealed unsafe class KerberosCredential() : SafeHandle(0, ownsHandle: true)
{
    private const int Initiates = 1;
    private const int Accepts = 2;

    public override bool IsInvalid => handle == 0;

    /// <summary>The keys with which a service checks tickets.</summary>
    /// <param name="service">The service.</param>
    /// <param name="replayCache">Where the library remembers logins, as TYPE:NAME; null for its own choice.</param>
    /// <exception cref="KerberosException">The file has no such keys, or the library is missing.</exception>
    public static KerberosCredential OfService(KerberosIdentity service, string? replayCache = null)
    {
        string[] keys = service.Keytab is null ? [] : ["keytab", service.Keytab];
        return Acquire(service.Principal, Accepts, replayCache is null ? keys : [.. keys, "rcache", replayCache]);
    }

    /// <summary>The ticket of a user who logs in.</summary>
    /// <exception cref="KerberosException">There is no ticket and no key, or the library is missing.</exception>
    public static KerberosCredential OfUser(KerberosIdentity user)
    {
        if (user.Keytab is null)
            return Acquire(user.Principal, Initiates, user.Cache is null ? [] : ["ccache", user.Cache]);

        // Tickets that the library gets with the keys stay in memory, under this name, and are used until they expire.
        var cache = $"MEMORY:{user.Keytab}:{user.Principal}";
        return Acquire(user.Principal, Initiates, ["client_keytab", user.Keytab, "ccache", cache]);
    }

    protected override bool ReleaseHandle()
    {
        uint minor;
        var credential = handle;
        return KerberosLibrary.ReleaseCredential(&minor, &credential) == 0;
    }

    private static KerberosCredential Acquire(string? principal, int usage, string[] places)
    {
        uint minor;
        nint name = 0;
        nint acquired;
        var strings = new nint[places.Length];
        var credential = new KerberosCredential();
        try
        {
            name = principal is null ? 0 : KerberosLibrary.Import(principal);
            for (var i = 0; i < places.Length; i++)
                strings[i] = Marshal.StringToCoTaskMemUTF8(places[i]);
            fixed (nint* elements = strings)
            {
                var mechanism = KerberosLibrary.IdentifierOf(KerberosLibrary.Mechanism);
                var mechanisms = new KerberosLibrary.Identifiers { Count = 1, Elements = &mechanism };
                var store = new KerberosLibrary.Store { Count = (uint)places.Length / 2, Elements = elements };
                var status = KerberosLibrary.AcquireCredential(
                    &minor, name, 0, &mechanisms, usage, places.Length == 0 ? null : &store, &acquired, null, null);
                KerberosLibrary.Check(status, minor);
            }

            credential.SetHandle(acquired);
            return credential;
        }
        catch (DllNotFoundException)
        {
            throw new KerberosException(KerberosConfiguration.NoLibrary);
        }
        finally
        {
            foreach (var text in strings)
                Marshal.FreeCoTaskMem(text);
            if (name != 0)
                _ = KerberosLibrary.ReleaseName(&minor, &name);
        }
    }
}
