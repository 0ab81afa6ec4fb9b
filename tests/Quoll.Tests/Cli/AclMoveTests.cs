using Quoll.Cli;
using Quoll.Client;
using Quoll.Protocol;
using Quoll.Tools.Subtrees;

namespace Quoll.Tests.Cli;

/// <summary>How <c>moveacl</c> changes an ACL. In these tests, o is the old identity and n the new one.</summary>
public sealed class AclMoveTests
{
    private static readonly (string, string) Old = ("sasl", "o");
    private static readonly (string, string) New = ("sasl", "n");

    [Theory]
    [InlineData("sasl:o:cdrwa", "sasl:n:cdrwa")]
    [InlineData("ip:::1:r,sasl:o:rw,world:anyone:r", "ip:::1:r,sasl:n:rw,world:anyone:r")]
    [InlineData("sasl:o:r,ip:::1:a,sasl:o:w", "sasl:n:rw,ip:::1:a")]
    [InlineData("sasl:n:r,sasl:o:wa", "sasl:n:rwa")]
    [InlineData("sasl:n:cdrwa,sasl:o:r", "sasl:n:cdrwa")]
    [InlineData("ip:o:r,x509:o:r,sasl:oo:r", null)]
    public void The_new_identity_replaces_the_old_one_and_keeps_its_own_permissions(string before, string? after) =>
        Assert.Equal(after, Apply(new AclMove(Old, New, keepsFrom: false), before));

    [Theory]
    [InlineData("sasl:o:cdrwa,world:anyone:r", "sasl:o:cdrwa,sasl:n:cdrwa,world:anyone:r")]
    [InlineData("sasl:n:r,sasl:o:wa", "sasl:n:rwa,sasl:o:wa")]
    [InlineData("sasl:o:rw,sasl:n:r,sasl:n:w", null)]
    [InlineData("world:anyone:r", null)]
    public void The_new_identity_is_added_once_beside_the_old_one(string before, string? after) =>
        Assert.Equal(after, Apply(new AclMove(Old, New, keepsFrom: true), before));

    [Fact]
    public void Without_a_new_identity_the_entries_are_removed() =>
        Assert.Equal("sasl:n:r", Apply(new AclMove(Old, null, keepsFrom: false), "sasl:o:r,sasl:n:r,sasl:o:w"));

    [Theory]
    [InlineData("sasl:o:r", "", true)]
    [InlineData("sasl:o:cdrwa,sasl:n:cdrw", "sasl:n:cdrw", true)]
    [InlineData("sasl:o:cdrwa,sasl:n:a", "sasl:n:a", false)]
    [InlineData("sasl:o:r,sasl:n:r", "sasl:n:r", false)]
    public void An_ACL_that_nobody_could_change_any_more_is_recognised(string before, string after, bool expected) =>
        Assert.Equal(expected, AclMove.LocksOut(AclText.Parse(before), after.Length == 0 ? [] : AclText.Parse(after)));

    [Fact]
    public void A_hidden_hash_may_be_that_of_the_identity_if_the_user_is_the_same()
    {
        var move = new AclMove(("digest", "ann:7RJfAeIvrl4zdj6sS2fXrQHDvHM="), null, keepsFrom: false);

        Assert.True(move.MayBeHidden([new AclEntry(Permissions.Read, "digest", "ann:x")]));
        Assert.False(move.MayBeHidden([new AclEntry(Permissions.Read, "digest", "bob:x")]));
        Assert.False(move.MayBeHidden([new AclEntry(Permissions.Read, "sasl", "ann:x")]));
        Assert.False(move.MayBeHidden([new AclEntry(Permissions.Read, "digest", "ann:7RJfAeIvrl4zdj6sS2fXrQHDvHM=")]));
    }

    [Theory]
    [InlineData(@"x509:CN=alice,OU=Shop,O=Quoll\, Inc,C=DE", "x509", @"CN=alice,OU=Shop,O=Quoll\, Inc,C=DE")]
    [InlineData("ip:::1", "ip", "::1")]
    [InlineData("digest:ann:lK75jTNcA+U9vtVEw5vB51mj/w4=", "digest", "ann:lK75jTNcA+U9vtVEw5vB51mj/w4=")]
    public void An_identity_may_contain_commas_and_colons(string text, string scheme, string id) =>
        Assert.Equal((scheme, id), AclText.ParseIdentity(text, isGranted: true));

    [Theory]
    [InlineData("alice")]
    [InlineData(":alice")]
    [InlineData("sasl:")]
    [InlineData("auth:alice")]
    public void A_text_that_names_no_identity_is_refused(string text) =>
        Assert.Throws<FormatException>(() => AclText.ParseIdentity(text, isGranted: false));

    [Theory]
    [InlineData("digest:ann:secret")]
    [InlineData("x509:CN=alice, OU=Shop")]
    [InlineData(@"x509:CN=alice\\, OU=Shop")]
    public void An_identity_that_no_client_can_have_gets_no_permissions_but_can_lose_them(string text)
    {
        Assert.Throws<FormatException>(() => AclText.ParseIdentity(text, isGranted: true));
        Assert.Equal(text, string.Join(':', Pair(AclText.ParseIdentity(text, isGranted: false))));
    }

    private static string[] Pair((string Scheme, string Id) identity) => [identity.Scheme, identity.Id];

    private static string? Apply(AclMove move, string acl) => move.Apply(AclText.Parse(acl)) is { } after ? AclText.Join(after) : null;
}
