namespace Quoll.Cli;

/// <summary>The exit codes of <c>quoll</c>. Scripts rely on them, so they must not change.</summary>
internal static class ExitCode
{
    public const int Clean = 0;

    /// <summary>A server refused the request, or a znode does not exist.</summary>
    public const int Refused = 1;

    /// <summary>The command line or the configuration is wrong.</summary>
    public const int Usage = 2;

    /// <summary>The data directory cannot be used.</summary>
    public const int DataDirectory = 3;

    /// <summary>A port cannot be opened.</summary>
    public const int Port = 4;

    /// <summary>The server stopped because of an error.</summary>
    public const int Failed = 5;

    /// <summary>No server answered in time.</summary>
    public const int NoServer = 6;

    /// <summary>Ended by Ctrl+C or SIGTERM.</summary>
    public const int Interrupted = 130;
}
