using System.Globalization;
using Microsoft.AspNetCore.Http;
using Quoll.Admin.Http;

namespace Quoll.Admin.Api;

/// <summary>Reads the parameters of a request, and throws an <see cref="ApiException"/> for a wrong one.</summary>
internal static class Parameters
{
    public const int MaxAtOnce = 1000;

    public static SessionQuery Sessions(this IQueryCollection query) =>
        new(query["like"].ToString(), (string?)query["sort"] ?? "requests", query.Limit(50))
        {
            Ids = ((string?)query["ids"])?.Split(',').Select(id => ReadHex("ids", id)!.Value).ToArray(),
        };

    public static int Limit(this IQueryCollection query, int byDefault)
    {
        if (query["limit"].ToString() is not { Length: > 0 } text)
            return byDefault;
        var isNumber = int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var limit);
        return isNumber && limit is > 0 and <= MaxAtOnce
            ? limit
            : throw ApiException.BadRequest($"limit: expected a number from 1 to {MaxAtOnce}.");
    }

    public static long? Hex(this IQueryCollection query, string name) => ReadHex(name, query[name]);

    /// <summary>Reads a zxid or the id of a session; null if there is none.</summary>
    public static long? ReadHex(string name, string? text) => text switch
    {
        null => null,
        ['0', 'x', .. var digits] when long.TryParse(digits, NumberStyles.AllowHexSpecifier, null, out var hex) => hex,
        _ => throw ApiException.BadRequest($"{name}: expected a number such as 0x100000001."),
    };
}
