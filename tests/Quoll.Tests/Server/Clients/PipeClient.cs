using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;

namespace Quoll.Tests.Server.Clients;

/// <summary>The client's ends of a connection to a <see cref="LoopHost"/>.</summary>
internal sealed class PipeClient(ConnectionContext server, PipeWriter toServer, PipeReader fromServer, Task served)
    : RawClient(fromServer.AsStream(), toServer.AsStream())
{
    /// <summary>The server's end.</summary>
    public ConnectionContext Server => server;

    public PipeWriter ToServer => toServer;

    public PipeReader FromServer => fromServer;

    /// <summary>Completes when the server has finished with the connection.</summary>
    public Task Served => served.WaitAsync(TimeSpan.FromSeconds(10));
}
