using System.Globalization;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Logging;
using Quoll.Core;
using Quoll.Protocol;

namespace Quoll.Server;

/// <summary>
/// Keeps repeated events from filling the log. Of lines about the same server or address that differ only in numbers, the first ten in a
/// minute are written. The next line after that minute says how many were left out.
/// </summary>
internal sealed partial class RepeatLimit(ILogger inner, Func<Instant> clock) : ILogger
{
    private const int Max = 10;
    private const int Interval = 60_000;
    private const int MaxKept = 1_000;
    private readonly Dictionary<Group, (Instant Since, int Count)> _written = [];

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => inner.BeginScope(state);

    public bool IsEnabled(LogLevel logLevel) => inner.IsEnabled(logLevel);

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        var leftOut = 0;
        if (!IsEnabled(logLevel) || (logLevel >= LogLevel.Information && !MayWrite(Kind(state, formatter(state, exception)), out leftOut)))
            return;
        if (leftOut == 0)
            inner.Log(logLevel, eventId, state, exception, formatter);
        else
            inner.Log(logLevel, eventId, state, exception, (same, e) =>
                $"{formatter(same, e)} ({Plural.Of(leftOut, "similar message")} suppressed)");
    }

    private bool MayWrite(Group what, out int leftOut)
    {
        lock (_written)
        {
            var now = clock();
            leftOut = 0;
            if (!_written.TryGetValue(what, out var last) || now - last.Since >= Interval)
            {
                if (_written.Count >= MaxKept)
                    _written.Clear();
                leftOut = Math.Max(0, last.Count - Max);
                last = (now, 0);
            }

            _written[what] = (last.Since, last.Count + 1);
            return last.Count < Max;
        }
    }

    // The first argument of a message is its subject. Its port differs for each connection.
    private static Group Kind<TState>(TState state, string line)
    {
        var subject = state is IReadOnlyList<KeyValuePair<string, object?>> and [var first, ..] ? first.Value : null;
        if (subject is Group named)
            return named;
        var about = Convert.ToString(subject, CultureInfo.InvariantCulture) ?? "";
        return new Group(Port().Replace(about, ""), Number().Replace(line, ""));
    }

    [GeneratedRegex(@":\d+\b")]
    private static partial Regex Port();

    [GeneratedRegex(@"\d+")]
    private static partial Regex Number();

    /// <summary>Lines that count as repeats of each other. A message can name its group as its subject.</summary>
    internal readonly record struct Group(string About, string Text);
}
