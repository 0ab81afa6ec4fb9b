using System.Globalization;
using System.Text;
using Quoll.Protocol;

namespace Quoll.Core.Requests;

/// <summary>
/// A create with a reserved name raises the parent's sequence counter to the number in that name. The request and its
/// transaction are ordinary creates, so every server can forward and apply them. Other leaders add one, as usual.
/// </summary>
internal static class CounterJump
{
    /// <summary>The answer to a jump to 0. No other create fails with it, so clients can detect the feature.</summary>
    public const ErrorCode Supported = ErrorCode.BadVersion;

    private static ReadOnlySpan<byte> Prefix => "quoll-raises-counter-to-"u8;

    public static string NameFor(long counter) =>
        Encoding.UTF8.GetString(Prefix) + counter.ToString(CultureInfo.InvariantCulture);

    /// <summary>The counter that a path asks for; null for an ordinary path.</summary>
    public static int? TargetOf(ReadOnlySpan<byte> path)
    {
        var name = ZnodePath.Name(path);
        return name.StartsWith(Prefix)
            && int.TryParse(name[Prefix.Length..], NumberStyles.None, CultureInfo.InvariantCulture, out var target)
                ? target
                : null;
    }
}
