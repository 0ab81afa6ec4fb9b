using Quoll.Interop.Clients;
using Quoll.Interop.Recipes;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Samples;

/// <summary>Starts a sample's program in its own process. Quoll's libraries beside it are compiled ahead of time.</summary>
internal static class SampleProgram
{
    private static readonly TimeSpan MortalSession = TimeSpan.FromSeconds(4);

    /// <summary>Starts a role on the given servers. Its session does not expire during the test.</summary>
    public static ClientProgram Start(string sample, string connectionString, string role, params string[] arguments) =>
        Start(sample, connectionString, Timeouts.Session, [role, .. arguments]);

    /// <summary>Starts a role that the test kills, suspends or cuts off, and whose session must then expire.</summary>
    public static ClientProgram StartMortal(
        string sample, string connectionString, string role, params string[] arguments) =>
        Start(sample, connectionString, MortalSession, [role, .. arguments]);

    /// <summary>
    /// Starts the demonstration, on its own servers. No test waits for one of its sessions to expire, so they get a
    /// timeout that a busy machine does not reach.
    /// </summary>
    public static ClientProgram Start(string sample) =>
        ClientProgram.Start(Built(sample), "--attended", "--session-timeout", "30");

    /// <summary>Starts the demonstration as a user does: it runs until a signal stops it.</summary>
    public static ClientProgram StartDemonstration(string sample, string? connectionString = null) =>
        ClientProgram.Start(Built(sample), connectionString is null ? [] : ["--connect", connectionString]);

    /// <summary>
    /// Returns the address of an Apache server with a new root znode for this test. Demonstrations run on Quoll's servers, and the tests of
    /// the recipes use both.
    /// </summary>
    public static async Task<string> ServersAsync(this RecipeServers servers) =>
        await servers.AddressesAsync(ServerKind.Apache) + await servers.CreateRootAsync(ServerKind.Apache, "sample");

    /// <summary>Returns the path of a sample's program.</summary>
    public static string Built(string sample) => ServerCommand.Published(sample, sample);

    private static ClientProgram Start(string sample, string servers, TimeSpan session, string[] words) =>
        ClientProgram.Start(
            Built(sample),
            [.. words, "--attended", "--connect", servers, "--session-timeout", $"{session.TotalSeconds}"]);
}
