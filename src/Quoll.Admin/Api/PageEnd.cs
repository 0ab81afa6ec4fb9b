using System.Globalization;
using Microsoft.AspNetCore.Http;
using Quoll.Admin.Http;

namespace Quoll.Admin.Api;

/// <summary>The end of a page of changes: before a transaction, or after its first few changes.</summary>
internal readonly record struct PageEnd(long Zxid, int Changes = 0)
{
    /// <summary>The newest transaction that has changes on the page.</summary>
    public long Last => Changes == 0 ? Zxid - 1 : Zxid;

    /// <exception cref="ApiException">The parameter <c>before</c> is malformed.</exception>
    public static PageEnd Of(IQueryCollection query)
    {
        if ($"{query["before"]}".Split('.') is not [var zxid, var count])
            return new(query.Hex("before") ?? long.MaxValue);
        return int.TryParse(count, NumberStyles.None, CultureInfo.InvariantCulture, out var changes)
            ? new(Parameters.ReadHex("before", zxid)!.Value, changes)
            : throw ApiException.BadRequest("before: expected a zxid, or the field 'next' of the previous page.");
    }

    public override string ToString() => Changes == 0 ? $"0x{Zxid:x}" : $"0x{Zxid:x}.{Changes}";
}
