using System.Net;
using Quoll.Core.Tree;
using Quoll.Protocol;

namespace Quoll.Tests.Core.Tree;

public sealed class AclGrantTests
{
    [Fact]
    public void An_address_has_the_permissions_of_all_networks_that_dotnet_finds_it_in()
    {
        var random = new Random(1);
        for (var round = 0; round < 2000; round++)
        {
            var networks = Enumerable.Range(0, 5).Select(_ => Address())
                .Select(each => (Start: each, Bits: random.Next((8 * each.GetAddressBytes().Length) + 1))).ToList();
            var address = Address();
            var expected = networks.Select(
                (each, i) => new IPNetwork(each.Start, each.Bits).Contains(address) ? 1 << i : 0);

            var grants = new AclGrants([.. networks.Select(
                (each, i) => new AclRow((Permissions)(1 << i), "ip", $"{each.Start}/{each.Bits}"))]);

            Assert.Equal((Permissions)expected.Sum(), grants.ToAddress($"{address}"));
        }

        // The addresses of a family differ in two bits at most.
        IPAddress Address()
        {
            byte[] bytes = [.. Enumerable.Repeat((byte)0x5a, random.Next(2) == 0 ? 4 : 16)];
            bytes[random.Next(bytes.Length)] ^= (byte)(1 << random.Next(8));
            return new IPAddress(bytes);
        }
    }
}
