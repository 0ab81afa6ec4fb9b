namespace Quoll.Cli;

/// <summary>The command line is invalid.</summary>
internal sealed class UsageException(string message) : FormatException(message);
