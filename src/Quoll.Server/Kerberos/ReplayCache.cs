using Quoll.Protocol.Platform;
using Quoll.Protocol.Sasl;

namespace Quoll.Server.Kerberos;

/// <summary>
/// Chooses the file in which the Kerberos library remembers logins, so that nobody can repeat one. Its own choice is in <c>/var/tmp</c>,
/// which is read-only in many containers.
/// </summary>
internal sealed class ReplayCache
{
    private const string Name = "kerberos.rcache";
    private static readonly string[] Variables = ["KRB5RCACHENAME", "KRB5RCACHETYPE", "KRB5RCACHEDIR"];
    private readonly Func<string?> _choose;

    private ReplayCache(Func<string?> choose) => _choose = choose;

    /// <summary>A cache in the data directory. It is created when a service needs it.</summary>
    public static ReplayCache In(string dataDir) =>
        new(() => CanWrite(PathIn(dataDir)) ? $"file2:{PathIn(dataDir)}" : null);

    /// <summary>For the server's trial login to itself, which must not write to the data directory.</summary>
    public static ReplayCache ForTrial(string dataDir) =>
        new(() => WriteAccess.ObstacleToFile(PathIn(dataDir)) is null ? "none:" : null);

    /// <summary>Returns the keys of a service, with this cache unless the operator has named another.</summary>
    /// <exception cref="KerberosException">The keys can't be used.</exception>
    public KerberosCredential KeysOf(KerberosIdentity service)
    {
        var isOurs = Variables.All(name => Environment.GetEnvironmentVariable(name) is null);
        return KerberosCredential.OfService(service, isOurs ? _choose() : null);
    }

    private static string PathIn(string dataDir) => Path.GetFullPath(Path.Combine(dataDir, Name));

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
