namespace Quoll.Protocol;

/// <summary>Writes a count with its noun for messages: "1 znode", "2 znodes".</summary>
internal static class Plural
{
    public static string Of(long count, string one) => Of(count, one, one + "s");

    public static string Of(long count, string one, string many) => $"{count} {(count == 1 ? one : many)}";
}
