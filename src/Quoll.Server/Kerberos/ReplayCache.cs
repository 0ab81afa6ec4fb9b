using Quoll.Protocol.Platform;
using Quoll.Protocol.Sasl;

namespace Quoll.Server.Kerberos;

/// <summary>
/// Chooses the file in which the Kerberos library remembers logins, so that nobody can repeat one. Its own choice is in <c>/var/tmp</c>,
/// which is read-only in many containers.
/// </summary>
internal static class ReplayCache
{
    private const string Name = "kerberos.rcache";
    private static readonly string[] Variables = ["KRB5RCACHENAME", "KRB5RCACHETYPE", "KRB5RCACHEDIR"];

    /// <summary>Returns the keys of a service, with a cache in the data directory unless the operator has named another.</summary>
    /// <exception cref="KerberosException">The keys can't be used.</exception>
    public static KerberosCredential KeysOf(KerberosIdentity service, string dataDir)
    {
        var path = Path.GetFullPath(Path.Combine(dataDir, Name));
        var isOurs = Variables.All(name => Environment.GetEnvironmentVariable(name) is null) && CanWrite(path);
        return KerberosCredential.OfService(service, isOurs ? path : null);
    }

    // The server itself needs only the folder below the data directory. If the library's file fails too, the trial login reports that.
    private static bool CanWrite(string path)
    {
        try
        {
            var options = new FileStreamOptions
            {
                Mode = FileMode.OpenOrCreate,
                Access = FileAccess.ReadWrite,
                Share = FileShare.ReadWrite,
            };
            PrivateFiles.Open(path, options).Dispose();
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
