using System.Buffers;
using Quoll.Core.Access;
using Quoll.Core.Clients;
using Quoll.Protocol;
using Quoll.Protocol.Records;

namespace Quoll.Core.Requests;

/// <summary>Limits on the changes that are processed at a time, and on the time for which others wait.</summary>
internal sealed record ThrottleOptions
{
    /// <summary>0: no limit (<c>request_throttle_max_requests</c>).</summary>
    public int MaxRequests { get; init; }

    /// <summary>Milliseconds after which a waiting request fails; 0: never (<c>throttled_op_wait_time</c>).</summary>
    public int MaxWait { get; init; }
}

/// <summary>
/// Lets a limited number of changes be processed at a time. The others wait here in the order of their arrival, and so do later requests of
/// their sessions. A request that has waited too long fails with ThrottledOp and is not executed, so its client knows that nothing changed.
/// </summary>
internal sealed class RequestThrottle(
    PeerOptions options, RequestPipeline pipeline, ServingState state, ClientLane lane)
{
    private readonly Queue<ThrottledRequest> _waiting = new(0);

    public int Count => _waiting.Count;

    /// <summary>Memory of the waiting requests.</summary>
    public long Bytes { get; private set; }

    /// <summary>
    /// True if a waiting request may be processed now. After <see cref="Release"/>, it waits only because the client lane is full.
    /// </summary>
    public bool HasMore => _waiting.Count > 0 && HasCapacity;

    /// <summary>Requests may still wait after a reload has turned the throttle off.</summary>
    private bool IsOff => options.Throttle.MaxRequests == 0;

    private bool HasCapacity =>
        (IsOff || pipeline.ChangesUnderWay < options.Throttle.MaxRequests) && state.Submits;

    /// <summary>Processes a request from an open connection, or lets it wait.</summary>
    public void Submit(Client client, in RequestHeader header, ReadOnlySpan<byte> body)
    {
        if ((IsOff && _waiting.Count == 0) || !MustWait(client.Session!.Requests, (OpCode)header.Type))
        {
            pipeline.Submit(new ClientRequest(client, header.Xid, (OpCode)header.Type, client.Identities, body));
            return;
        }

        var copy = LargeArray.Rent(Math.Max(body.Length, 1));
        body.CopyTo(copy);
        _waiting.Enqueue(new ThrottledRequest(client, client.Identities, header, copy, body.Length, state.Clock.Real));
        client.Session.Requests.Throttled++;
        Bytes += copy.Length;
        lane.Stats.ThrottleWaits++;
    }

    /// <summary>Processes the requests that have waited longest, until the limit is reached or the client lane is full.</summary>
    public void Release()
    {
        while (HasMore && !lane.IsFull)
        {
            var request = _waiting.Dequeue();
            Finish(request, MayGoOn(request));
        }
    }

    /// <summary>
    /// A connection has closed, so its requests are dropped. Only the end of its session goes on, and at once: later
    /// the client may have resumed the session.
    /// </summary>
    public void OnClosed(Client client)
    {
        if (client.Session is not { Closing: false, Requests.Throttled: > 0 } || !state.Submits)
            return;
        foreach (var request in _waiting)
        {
            if (request.Client != client || (OpCode)request.Header.Type != OpCode.CloseSession)
                continue;
            Submit(request);
            return;
        }
    }

    /// <summary>Drops the requests of closed connections, of which a new leader must receive none.</summary>
    public void DropClosed()
    {
        for (var left = _waiting.Count; left > 0; left--)
        {
            var request = _waiting.Dequeue();
            if (request.Client.State == ClientState.Closed)
                Finish(request, goesOn: false);
            else
                _waiting.Enqueue(request);
        }
    }

    private void Finish(in ThrottledRequest request, bool goesOn)
    {
        Bytes -= request.Body.Length;
        request.Client.Session!.Requests.Throttled--;
        if (goesOn)
            Submit(request);
        else if ((OpCode)request.Header.Type != OpCode.CloseSession)
            lane.Stats.StaleRequests++;
        ArrayPool<byte>.Shared.Return(request.Body);
    }

    private bool MustWait(SessionRequests requests, OpCode op) =>
        requests.Throttled > 0 || (Operations.IsChange(op) && (_waiting.Count > 0 || !HasCapacity));

    private static bool MayGoOn(in ThrottledRequest request) =>
        request.Client is { State: not ClientState.Closed, Session.Closing: false };

    private void Submit(in ThrottledRequest request)
    {
        var waited = state.Clock.Real - request.Arrival;
        lane.Stats.ThrottleTime.Add(waited);
        var op = (OpCode)request.Header.Type;
        if (options.Throttle.MaxWait > 0 && waited > options.Throttle.MaxWait && CanFail(op))
        {
            lane.Stats.ThrottledRequests++;

            // It is answered in its place among the session's requests.
            op = OpCode.Error;
        }

        var body = request.Body.AsSpan(0, request.Length);
        pipeline.Submit(new ClientRequest(request.Client, request.Header.Xid, op, request.Identities, body));
    }

    // Clients do not look at the answer to SetWatches: if it failed, they would wait for events that never come.
    private static bool CanFail(OpCode op) => op is not (OpCode.Ping or OpCode.CloseSession or OpCode.SetWatches or OpCode.SetWatches2);

    private readonly record struct ThrottledRequest(
        Client Client, ProvedIdentity[] Identities, RequestHeader Header, byte[] Body, int Length, Instant Arrival);
}
