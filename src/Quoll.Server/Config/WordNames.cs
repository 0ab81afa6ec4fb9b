namespace Quoll.Server.Config;

/// <summary>The four-letter words that <c>4lw.commands.whitelist</c> may name.</summary>
internal static class WordNames
{
    /// <summary>Apache's server treats the bytes with which telnet closes a connection as a word.</summary>
    public const string TelnetClose = "telnet close";

    /// <summary>In alphabetical order.</summary>
    public static IReadOnlyList<string> All { get; } =
    [
        "cnsl", "conf", "cons", "crst", "dirs", "dump", "envi", "gtmk", "hash", "hist", "isro", "mntr", "ruok", "srst",
        "srvr", "stat", "stmk", TelnetClose, "view", "wchc", "wchp", "wchs",
    ];
}
