using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Quoll.Core;
using Quoll.Server;
using Quoll.Server.Status;

namespace Quoll.Admin.Http;

/// <summary>Counts the bodies and answers of HTTP requests in the server's account of memory.</summary>
internal static class HttpMemory
{
    private const int ShortBody = 4096;

    /// <summary>Begins a reservation that ends when the answer has been sent.</summary>
    public static MemoryReservation ReserveFor(this MemoryAccount account, HttpRequest request)
    {
        var memory = new MemoryReservation(account, MemoryPart.Admin);
        request.HttpContext.Response.RegisterForDispose(memory);
        return memory;
    }

    /// <exception cref="ApiException">There is no room.</exception>
    public static void Demand(this MemoryReservation memory, long bytes)
    {
        if (!memory.TryAdd(bytes))
            throw ApiException.NoMemory();
    }

    /// <summary>Grows or shrinks a reservation to a total size.</summary>
    /// <exception cref="ApiException">There is no room.</exception>
    public static void Resize(this MemoryReservation memory, long bytes) => memory.Demand(bytes - memory.Bytes);

    /// <summary>For a body that is parsed in memory. One of unknown length is limited to half of the room.</summary>
    /// <exception cref="ApiException">There is no room.</exception>
    public static void ReserveBody(this MemoryAccount account, HttpRequest request)
    {
        const int Copies = AnswerMemory.Copies / 2;
        var size = request.HttpContext.Features.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>();
        var max = size.MaxRequestBodySize!.Value;
        var length = request.ContentLength
            ?? Math.Clamp(-account.ExcessOf(MemoryPart.Admin) / 2 / Copies, ShortBody, max);

        // Kestrel refuses a body above the limit without reading it.
        size.MaxRequestBodySize = Math.Min(length, max);
        if (length > ShortBody && length <= max)
            account.ReserveFor(request).Demand(length * Copies);
    }
}
