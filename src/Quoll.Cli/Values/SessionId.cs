using System.Globalization;

namespace Quoll.Cli;

/// <summary>Reads a session's id: in hexadecimal, with or without <c>0x</c>, or in decimal, as Kafka logs it.</summary>
internal static class SessionId
{
    private const int MaxHexDigits = 16;

    /// <param name="option">The option's name, for messages.</param>
    /// <param name="text">Its value.</param>
    /// <param name="warn">Receives a warning if a decimal number is short enough to be read as hexadecimal.</param>
    /// <exception cref="UsageException">The text is no id.</exception>
    public static long Parse(string option, string text, Action<string> warn)
    {
        var culture = CultureInfo.InvariantCulture;
        var isDecimal = long.TryParse(text, NumberStyles.AllowLeadingSign, culture, out var number);
        if (isDecimal && text.Length > MaxHexDigits)
            return number;
        var digits = text.StartsWith("0x", StringComparison.OrdinalIgnoreCase) ? text[2..] : text;
        if (!long.TryParse(digits, NumberStyles.HexNumber, culture, out var id))
            throw new UsageException($"{option} {text}: expected a session such as 0x1000a2b3c4d0001.");
        if (isDecimal && number != id)
            warn($"Warning: {option} {text} is read as 0x{id:x}. If the number is decimal, write 0x{number:x}.");
        return id;
    }
}
