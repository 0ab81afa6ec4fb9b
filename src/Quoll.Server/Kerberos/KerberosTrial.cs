using Quoll.Protocol.Sasl;

namespace Quoll.Server.Kerberos;

/// <summary>A login of the server to itself by Kerberos, with a ticket of the real key server.</summary>
internal static class KerberosTrial
{
    /// <summary>The key server may be down, and a start must not depend on it.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    /// <summary>Logs in as a user to a service whose keys this server has. Returns null if that works.</summary>
    /// <param name="user">The user, with the file of its keys.</param>
    /// <param name="service">The name of the service.</param>
    /// <param name="keys">The keys of the service.</param>
    /// <param name="whyRefused">Returns why the server refuses a principal, or null.</param>
    public static TrialFailure? Run(KerberosIdentity user, string service, KerberosCredential keys, Func<string, string?> whyRefused)
    {
        var login = Task.Factory.StartNew(
            () => LogIn(new KerberosClientLogin(user, service), keys, whyRefused), default, TaskCreationOptions.LongRunning,
            TaskScheduler.Default);
        return login.Wait(Timeout)
            ? login.Result
            : new TrialFailure($"timed out after {Timeout.TotalSeconds} s", TrialCause.Undecided);
    }

    /// <summary>Logs in to a service with its own keys. Returns null if that works, or if its name or file is left to the system.</summary>
    public static TrialFailure? Run(KerberosIdentity service, KerberosCredential keys) =>
        service is { Principal: { } name, Keytab: not null } ? Run(service, name, keys, _ => null) : null;

    private static TrialFailure? LogIn(KerberosClientLogin client, KerberosCredential keys, Func<string, string?> whyRefused)
    {
        var server = new KerberosServerLogin();
        var isServersTurn = false;
        try
        {
            for (byte[] token = []; ;)
            {
                isServersTurn = false;
                token = client.Take(token);
                isServersTurn = true;
                var (answer, principal) = server.Take(keys, token);
                if (principal is not null)
                    return whyRefused(principal) is { } reason ? new TrialFailure(reason, TrialCause.Undecided) : null;
                token = answer ?? [];
            }
        }
        catch (KerberosException e)
        {
            if (isServersTurn || e.IsUnknownService)
                return new TrialFailure(e.Message, TrialCause.Service);
            return e.IsWrongKey
                ? new TrialFailure($"the keytab's keys do not match the KDC's ({e.Message})", TrialCause.UserKeys)
                : new TrialFailure(e.Message, TrialCause.Undecided);
        }
    }
}

/// <summary>The reason why a trial login has failed, in the library's words and as its kind.</summary>
internal sealed record TrialFailure(string Reason, TrialCause Cause);

internal enum TrialCause
{
    /// <summary>Others may be able to log in all the same: the key server is down, or gives no tickets to a service.</summary>
    Undecided,

    /// <summary>The key server has refused the user's keys.</summary>
    UserKeys,

    /// <summary>The key server does not know the service, or the service has refused a valid ticket.</summary>
    Service,
}
