using System.Buffers;
using Quoll.Protocol;

namespace Quoll.Core.Clients;

/// <summary>The number and memory of the requests that wait at this server, in all sessions.</summary>
internal sealed class Backlog
{
    /// <summary>Memory that a waiting request takes besides its body, in bytes.</summary>
    private const int Overhead = 100;

    public int Count { get; private set; }

    public long Bytes { get; private set; }

    /// <inheritdoc cref="SessionRequests.AnswerBytes"/>
    public long AnswerBytes { get; private set; }

    /// <summary>Queues a request in its session, with a copy of its body.</summary>
    public void Add(SessionRequests requests, in WaitingRequest request, ReadOnlySpan<byte> body)
    {
        var copy = LargeArray.Rent(Math.Max(body.Length, 1));
        body.CopyTo(copy);
        requests.Add(request with { Body = copy, BodyLength = body.Length });
        Count++;
        AnswerBytes += request.AnswerBytes;
        Bytes += copy.Length + Overhead;
    }

    /// <summary>Releases the memory of a request that no longer waits.</summary>
    public void Release(in WaitingRequest request)
    {
        Count--;
        AnswerBytes -= request.AnswerBytes;
        Bytes -= request.Body.Length + Overhead;
        ArrayPool<byte>.Shared.Return(request.Body);
    }
}
