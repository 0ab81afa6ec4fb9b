using System.Net;
using Quoll.Hosting;

namespace Quoll.Tests.Hosting;

public sealed class HiddenAddressTests
{
    private static readonly IPAddress Loopback = IPAddress.Parse("127.0.1.1");
    private static readonly IPAddress Elsewhere = IPAddress.Parse("10.0.0.1");

    [Fact]
    public void A_loopback_address_hides_a_server_unless_all_are_on_one_machine()
    {
        Assert.True(HiddenAddress.Is(Loopback, [Loopback, Elsewhere]));
        Assert.True(HiddenAddress.Is(Loopback, [null]));
        Assert.False(HiddenAddress.Is(Loopback, [IPAddress.Loopback]));
        Assert.False(HiddenAddress.Is(Elsewhere, [Elsewhere]));
    }
}
