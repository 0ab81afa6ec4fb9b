using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Quoll.Protocol;
using Quoll.Testing;

namespace Quoll.Tests.Protocol;

/// <summary>A <see cref="NameMemory"/> whose lookups a test answers, holds back or fails.</summary>
internal sealed class NameServers : IDisposable
{
    private readonly ManualResetEventSlim _answers = new(initialState: true);

    public NameServers() => Memory = new NameMemory(Resolve, Clock);

    /// <summary>The clock of the memory alone.</summary>
    public TestClock Clock { get; } = new();

    public NameMemory Memory { get; }

    /// <summary>The names of all lookups so far.</summary>
    public ConcurrentQueue<string> Asked { get; } = new();

    public IPAddress[] Addresses { get; set; } = [IPAddress.Loopback];

    public SocketError Error { get; set; }

    public void Hold() => _answers.Reset();

    public void Release() => _answers.Set();

    public void Dispose() => Release();

    private IPAddress[] Resolve(string host)
    {
        Asked.Enqueue(host);
        _answers.Wait();
        return Error == SocketError.Success ? Addresses : throw new SocketException((int)Error);
    }
}
