using System.Net;
using Quoll.Server.Ports;

namespace Quoll.Tests.Server;

public sealed class RemoteAddressTests
{
    [Theory]
    [InlineData("10.0.0.1:5", "/10.0.0.1:5")]
    [InlineData("[::ffff:10.0.0.1]:5", "/10.0.0.1:5")]
    [InlineData("[::1]:5", "/[0:0:0:0:0:0:0:1]:5")]
    [InlineData("[fe80::a0b%2]:5", "/[fe80:0:0:0:0:0:0:a0b%2]:5")]
    public void Addresses_look_as_in_Java(string remote, string expected) =>
        Assert.Equal(expected, RemoteAddress.AsInJava(IPEndPoint.Parse(remote)));
}
