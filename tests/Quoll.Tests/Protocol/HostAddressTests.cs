using System.Net;
using Quoll.Protocol;

namespace Quoll.Tests.Protocol;

public sealed class HostAddressTests
{
    [Theory]
    [InlineData("0.0.0.0")]
    [InlineData("::")]
    public void A_wildcard_stands_for_itself(string host) =>
        Assert.Equal(IPAddress.Parse(host), Assert.Single(HostAddresses.Of(host)));

    [Fact]
    public void Only_one_file_looks_up_hosts() => Assert.Single(
        Repository.CodeBelow("src"), file => file.Text.Contains("Dns.GetHostAddresses", StringComparison.Ordinal));
}
