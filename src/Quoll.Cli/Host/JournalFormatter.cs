using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Logging.Console;
using Quoll.Protocol.Platform;

namespace Quoll.Cli;

/// <summary>
/// Formats messages for systemd's journal, which takes the priority from a prefix and adds the time itself. Unlike
/// .NET's formatter for systemd, this one keeps words such as <c>warn:</c>, because scripts search for them.
/// </summary>
internal sealed class JournalFormatter() : ConsoleFormatter(FormatName)
{
    public const string FormatName = "journal";

    public static bool ReceivesOutput => IsJournal(descriptor: 1);

    /// <summary>The prefix that marks a line on standard error as an error; empty outside the journal.</summary>
    public static string ErrorPrefix => IsJournal(descriptor: 2) ? "<3>" : "";

    public override void Write<TState>(
        in LogEntry<TState> logEntry, IExternalScopeProvider? scopeProvider, TextWriter textWriter)
    {
        var level = logEntry.LogLevel switch
        {
            LogLevel.Critical => "<2>crit",
            LogLevel.Error => "<3>fail",
            LogLevel.Warning => "<4>warn",
            LogLevel.Information => "<6>info",
            LogLevel.Debug => "<7>dbug",
            _ => "<7>trce",
        };
        var message = logEntry.Formatter(logEntry.State, logEntry.Exception);
        if (logEntry.Exception is { } exception)
            message += $" {exception}";

        // The journal starts a new entry after a line break or a zero byte.
        var line = message.ReplaceLineEndings(" ").Replace('\0', ' ');
        textWriter.WriteLine($"{level}: {logEntry.Category}[{logEntry.EventId.Id}] {line}");
    }

    // A process inherits the variable even if its parent, such as zkServer.sh, redirects the output to a file.
    private static bool IsJournal(int descriptor) =>
        Environment.GetEnvironmentVariable("JOURNAL_STREAM") is { } stream
        && FileIdentity.OfDescriptor(descriptor) is { } file
        && stream == $"{file.Device}:{file.Inode}";
}
