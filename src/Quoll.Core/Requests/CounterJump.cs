using System.Globalization;
using System.Text;
using Quoll.Protocol;
using Quoll.Protocol.Jute;
using Quoll.Protocol.Records;

namespace Quoll.Core.Requests;

/// <summary>
/// A multi that creates and deletes a child with a reserved name raises the parent's sequence counter to the number in
/// that name. The name alone is not enough, because it may come from a user's input. The request and its transaction
/// are ordinary, so every server can forward and apply them. Other leaders add one, as usual.
/// </summary>
internal static class CounterJump
{
    /// <summary>The answer to a jump to 0. No other create fails with it, so clients can detect the feature.</summary>
    public const ErrorCode Supported = ErrorCode.BadVersion;

    private static ReadOnlySpan<byte> Prefix => "quoll-raises-counter-to-"u8;

    public static string NameFor(long counter) =>
        Encoding.UTF8.GetString(Prefix) + counter.ToString(CultureInfo.InvariantCulture);

    /// <summary>
    /// The positions in a well-formed multi of the creates whose znode a later part deletes. Null if the multi does not
    /// contain the reserved name.
    /// </summary>
    public static HashSet<int>? PartsIn(ReadOnlySpan<byte> multi, int count)
    {
        if (multi.IndexOf(Prefix) < 0)
            return null;
        var (created, deleted) = (new Dictionary<string, int>(), new HashSet<int>());
        var reader = new JuteReader(multi);
        for (var position = 0; position < count; position++)
        {
            var op = (OpCode)MultiHeader.Read(ref reader).Type;
            var part = reader;
            var path = part.ReadBytes().ToString();
            MultiRequest.Skip(op, ref reader);
            if (op is OpCode.Create or OpCode.Create2)
                created[path] = position;
            else if (op == OpCode.Delete && created.Remove(path, out var create))
                deleted.Add(create);
        }

        return deleted;
    }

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
