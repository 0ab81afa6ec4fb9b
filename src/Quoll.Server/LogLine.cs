using System.Globalization;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;

namespace Quoll.Server;

/// <summary>A line for the log. <see cref="RepeatLimit"/> counts repetitions by its first value.</summary>
internal sealed class LogLine(int eventId, LogLevel level, LogLine.Text text)
{
    private readonly string _text = text.End();

    public object? Subject { get; init; } = text.Subject;

    public void WriteTo(ILogger logger)
    {
        if (!logger.IsEnabled(level))
            return;
        KeyValuePair<string, object?>[] values = [new("Subject", Subject)];
        logger.Log(level, eventId, values, null, (_, _) => _text);
    }

    [InterpolatedStringHandler]
    internal ref struct Text(int literalLength, int formattedCount)
    {
        private DefaultInterpolatedStringHandler _parts =
            new(literalLength, formattedCount, CultureInfo.InvariantCulture);

        public object? Subject { get; private set; }

        public void AppendLiteral(string literal) => _parts.AppendLiteral(literal);

        public void AppendFormatted<T>(T value, string? format = null)
        {
            Subject ??= value;
            _parts.AppendFormatted(value, format);
        }

        public string End() => _parts.ToStringAndClear();
    }
}
