using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Hosting;

namespace Quoll.Tests.Docs;

/// <summary>The fixture of <c>docs/program/embedded.md</c>.</summary>
internal static class OwnServer
{
    public static void Isolate(IWebHostBuilder host)
    {
        using var probe = new TcpListener(IPAddress.Loopback, 0);
        probe.Start();
        host.UseSetting("Quoll:clientPort", $"{((IPEndPoint)probe.LocalEndpoint).Port}");
        host.UseSetting("Quoll:dataDir", Directory.CreateTempSubdirectory("quoll-").FullName);
        host.UseSetting("Quoll:preAllocSize", "64");
    }
}
