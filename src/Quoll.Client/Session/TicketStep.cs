using Quoll.Protocol.Sasl;

namespace Quoll.Client.Session;

/// <summary>
/// Asks the Kerberos library for the client's next token. The library may wait for a key server, so this takes a thread of its own.
/// </summary>
internal sealed class TicketStep(KerberosClientLogin login, byte[] received)
{
    public void Begin(SessionHost host, int connection) =>
        OwnThread.Start("Quoll Kerberos", () => Run(host, connection));

    private void Run(SessionHost host, int connection)
    {
        try
        {
            var token = login.Take(received);
            host.Report(machine => machine.OnTicket(connection, token, null));
        }
        catch (KerberosException e)
        {
            var why = $"the client cannot log in with Kerberos: {e.Message}";

            // A key server that is down has refused nobody, so the client tries again on its next connection.
            if (e.IsUnreachable)
                host.Report(machine => machine.OnClosed(connection, why));
            else
                host.Report(machine => machine.OnTicket(connection, [], why));
        }
    }
}
