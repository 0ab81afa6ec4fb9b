using System.CommandLine;
using System.Globalization;

namespace Quoll.Cli;

/// <summary>Reads sizes such as <c>100</c>, <c>1k</c> or <c>1.5MB</c>. Units are powers of 1,024.</summary>
internal static class SizeOption
{
    public static Option<long> Create(string name, string description) => new(name)
    {
        Description = description,
        HelpName = "size",
        CustomParser = result =>
        {
            var size = Read(result.Tokens[0].Value);
            if (size is null)
                result.AddError($"{name} {result.Tokens[0].Value}: expected a size such as 100, 1k, 2M or 1G.");
            return size ?? 0;
        },
    };

    public static long? Read(string text)
    {
        // A quota of -1 is no limit.
        if (long.TryParse(text, CultureInfo.InvariantCulture, out var bytes))
            return bytes;
        var digits = text.AsSpan().TrimEnd("kKmMgGiIbB");
        var unit = text[digits.Length..].ToUpperInvariant() switch
        {
            "B" => 1,
            "K" or "KB" or "KIB" => 1 << 10,
            "M" or "MB" or "MIB" => 1 << 20,
            "G" or "GB" or "GIB" => 1 << 30,
            _ => double.NaN,
        };
        var isNumber =
            double.TryParse(digits, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var number);
        return isNumber && number * unit is >= 0 and < long.MaxValue ? (long)(number * unit) : null;
    }
}
