using Quoll.Server.Config;

namespace Quoll.Tests.Server.Config;

/// <summary>The expected names are those of Apache's server, <c>KerberosName</c> and its callback.</summary>
public sealed class PrincipalNamesTests
{
    [Theory]
    [InlineData("alice@HOME", false, false, "alice@HOME")]
    [InlineData("alice@HOME", false, true, "alice")]
    [InlineData("app/host@HOME", false, false, "app/host@HOME")]
    [InlineData("app/host@HOME", true, false, "app@HOME")]
    [InlineData("app/host@HOME", false, true, "app/host")]
    [InlineData("app/host@HOME", true, true, "app")]
    [InlineData("alice@AWAY", true, true, "alice@AWAY")]
    [InlineData("a/b/c@HOME", false, false, null)]
    [InlineData(@"alice\@HOME@AWAY", true, true, null)]
    [InlineData("alice", false, false, null)]
    public void Host_and_realm_stay_unless_they_are_to_be_removed(string principal, bool noHost, bool noRealm, string? expected) =>
        Assert.Equal(expected, new PrincipalNames { RemovesHost = noHost, RemovesRealm = noRealm }.IdentityOf(principal, "HOME"));

    [Theory]
    [InlineData("RULE:[1:$1]", "alice@AWAY", "alice")]
    [InlineData("RULE:[1:$1@$0](.*@AWAY)s/@.*// DEFAULT", "alice@AWAY", "alice")]
    [InlineData("RULE:[1:$1@$0](.*@AWAY)s/@.*//\nDEFAULT", "bob@HOME", "bob")]
    [InlineData("RULE:[1:$1@$0](.*@AWAY)s/@.*//", "bob@HOME", "bob@HOME")]
    [InlineData("RULE:[2:$1-$2](app-.*)s/p/q/", "app/host@HOME", "aqp-host")]
    [InlineData("RULE:[2:$1-$2](app-.*)s/p/q/g", "app/host@HOME", "aqq-host")]
    [InlineData("RULE:[2:$1-$2](pp-.*)", "app/host@HOME", "app/host@HOME")]
    [InlineData("RULE:[1:$1@$0]", "alice@HOME", "alice@HOME")]
    [InlineData(@"RULE:[2:$1@$0](.*@\QA.B\E$)s/@\QA.B\E$//", "app/host@A.B", "app")]
    [InlineData(@"RULE:[2:$1@$0](.*@\QA.B\E$)s/@.*//", "app/host@AxB", "app/host@AxB")]
    [InlineData(@"RULE:[1:$1](\p{Lower}++\_[\p{Digit}x]\P{Alpha})s/\_/\-\$/", "ab_12@HOME", "ab-$12")]
    [InlineData(@"RULE:[1:$1]s/(ab)*+(.)/$2$1/", "ababc@HOME", "cab")]
    [InlineData(@"RULE:[1:$1](a*+a)s/a/b/", "aa@HOME", "aa@HOME")]
    [InlineData(@"RULE:[1:$1](\w+)s/.*/admin/", "zoë@HOME", "zoë@HOME")]
    [InlineData("", "alice@HOME", "alice@HOME")]
    public void Rules_shorten_names(string rules, string principal, string expected)
    {
        var names = new PrincipalNames { RemovesHost = true, RemovesRealm = true, Rules = AuthToLocal.Parse(rules)! };

        Assert.Equal(expected, names.IdentityOf(principal, "HOME"));
    }

    [Theory]
    [InlineData("default")]
    [InlineData("RULE:[1]")]
    [InlineData("RULE:[1:$2]")]
    [InlineData("RULE:[1:$x]")]
    [InlineData("RULE:[1:$1](*)")]
    [InlineData("DEFAULT, DEFAULT")]
    [InlineData("RULE:[1:$1]([a-z&&[^b]])")]
    public void Malformed_rules_are_refused(string rules) => Assert.Null(AuthToLocal.Parse(rules));
}
