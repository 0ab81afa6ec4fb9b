namespace Quoll.Tests.Server.Config;

/// <summary>The keys that make the owner of a certificate a superuser.</summary>
public sealed class SuperCertificateKeyTests : ConfigScratch
{
    [Theory]
    [InlineData("superuser"), InlineData("-"), InlineData("CN=superuser-"), InlineData("superuser-*")]
    [InlineData("super user-"), InlineData("ops-,dev-"), InlineData("ops.example-"), InlineData(@"\u00e4-")]
    public void A_prefix_that_is_not_a_word_with_a_final_hyphen_is_an_error(string prefix) => Assert.Contains(
        "as in superuser-", OnlyError($"superCertificatePrefix={prefix}").Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("superuser-", "superuser-"), InlineData("Ops_2-eu-", "Ops_2-eu-"), InlineData("", null)]
    public void A_prefix_counts_as_a_superuser_unless_it_is_empty(string prefix, string? expected)
    {
        var peer = Good($"superCertificatePrefix={prefix}").Peer;

        Assert.Equal((expected, expected is not null), (peer.SuperPrefix, peer.HasOnlySuperSubject));
    }

    [Fact]
    public void A_backslash_in_the_superusers_subject_is_doubled() => Assert.Equal(
        @"CN=admin,O=Shop\, Inc.",
        Good(@"X509AuthenticationProvider.superUser=CN=admin,O=Shop\\, Inc.").Peer.SuperSubject);
}
