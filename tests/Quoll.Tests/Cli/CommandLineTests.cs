using Quoll.Cli;
using Quoll.Tools.Subtrees;

namespace Quoll.Tests.Cli;

/// <summary>How command lines are parsed.</summary>
public sealed class CommandLineTests
{
    [Theory]
    [InlineData("create /x {\"a\":1}", "create", "/x", "{\"a\":1}")]
    [InlineData(@"create /x C:\logs\new", "create", "/x", @"C:\logs\new")]
    [InlineData("set /x it's  ", "set", "/x", "it's")]
    [InlineData("set /x 'two words'", "set", "/x", "two words")]
    [InlineData("set /x \"{\"a\": \"b c\"}\"", "set", "/x", "{\"a\": \"b c\"}")]
    [InlineData("set /x ''", "set", "/x", "")]
    [InlineData("deleteall\t/a\u3000b\r", "deleteall", "/a\u3000b")]
    [InlineData("set /a\u2003 \u00a01\u202f0\u0085\u2028", "set", "/a\u2003", "\u00a01\u202f0\u0085\u2028")]
    [InlineData("set /a 'b'\u00a0c'", "set", "/a", "b'\u00a0c")]
    public void A_line_is_split_into_words_as_in_zkCli(string line, params string[] words) => Assert.Equal(words, LineWords.Split(line));

    [Theory]
    [InlineData("/plain", "/plain")]
    [InlineData("/it's", "/it's")]
    [InlineData("/a b", "'/a b'")]
    [InlineData("/cats' toys", "\"/cats' toys\"")]
    [InlineData("'a", "''a'")]
    [InlineData("/a' b\" c", null)]
    public void A_completed_name_is_quoted_if_the_prompt_would_split_it(string word, string? expected) =>
        Assert.Equal(expected, LineWords.Quote(word));

    [Theory]
    [InlineData("x509:CN=app,O=Shop:cdrwa", "CN=app,O=Shop")]
    [InlineData("x509:CN=a,2.5.4.5=#13:r,world:anyone:r,x509:CN=b,O=c:w", "CN=a,2.5.4.5=#13", "anyone", "CN=b,O=c")]
    [InlineData(@"x509:O=Shop\, Inc.,C=US:r,ip:10.0.0.1:r", @"O=Shop\, Inc.,C=US", "10.0.0.1")]
    [InlineData("x509:CN=urn:r,O=a:b:r", "CN=urn:r,O=a:b")]
    [InlineData("x509:CN=a:r,sasl:x=y:r", "CN=a", "x=y")]
    public void A_subject_in_an_ACL_may_have_commas_and_colons(string text, params string[] ids) =>
        Assert.Equal(ids, AclText.Parse(text).Select(entry => entry.Id));

    [Theory]
    [InlineData("x509:CN=app, O=Shop:cdrwa", "a space after a comma")]
    [InlineData("sasl:app,O=Shop:cdrwa", "does not have the form")]
    public void A_subject_that_would_lock_its_owner_out_is_refused(string text, string reason) =>
        Assert.Contains(reason, Assert.Throws<FormatException>(() => AclText.Parse(text)).Message);

    [Fact]
    public void A_quote_that_is_not_closed_is_refused() => Assert.Throws<UsageException>(() => LineWords.Split("set /x 'a b"));

    [Fact]
    public void A_number_without_a_unit_is_in_seconds_only_where_this_is_allowed()
    {
        Assert.Equal(TimeSpan.FromSeconds(10), Duration.Read("10", isSeconds: true));
        Assert.Null(Duration.Read("10", isSeconds: false));
        Assert.Null(Duration.Read("-5s", isSeconds: true));
        Assert.Null(Duration.Read("soon", isSeconds: true));
    }

    [Theory]
    [InlineData("--server zk1 ls /", "ls --server zk1 /")]
    [InlineData("--server=zk1 -o json get /x", "get --server=zk1 -o json /x")]
    [InlineData("--client-configuration tls.cfg whoami", "whoami --client-configuration tls.cfg")]
    [InlineData("help get", "get --help")]
    [InlineData("version", "--version")]
    [InlineData("ls / --server zk1", "ls / --server zk1")]
    [InlineData("--help", "--help")]
    public void Global_options_may_stand_before_the_command(string line, string expected) =>
        Assert.Equal(expected.Split(' '), CommandWords.InOrder(line.Split(' ')));

    [Theory]
    [InlineData(
        "create /x --ephemeral",
        "create has no option --ephemeral; use -e. To pass --ephemeral as data, put -- before it.")]
    [InlineData("ls / --json", "ls has no option --json; use -o json. To pass --json as data, put -- before it.")]
    [InlineData("ls / -o yaml", "--output yaml: expected json or text.")]
    [InlineData("tree / --depth much", "--depth much: expected a number.")]
    [InlineData("rm /x", "Unknown command 'rm'. Did you mean 'delete'?")]
    [InlineData("rm config", "Unknown command 'rm'. Did you mean 'delete'?")]
    [InlineData("watch --help", "Unknown command 'watch'. Did you mean 'addWatch'?")]
    [InlineData("stauts", "Unknown command 'stauts'. Did you mean 'status'?")]
    [InlineData("getacl /x", "Unknown command 'getacl'. Did you mean 'getAcl'?")]
    [InlineData("sess", "Unknown command 'sess'. Did you mean 'sessions'?")]
    [InlineData("sl /", "Unknown command 'sl'. Did you mean 'ls'?")]
    [InlineData("frobnicate", "Unknown command 'frobnicate'.")]
    [InlineData("cd /x", "cd works only at the prompt; run quoll shell first.")]
    [InlineData("serve --port 2190", "serve has no option --port. To pass --port as data, put -- before it.")]
    [InlineData("delete -r /a", "delete has no option -r. To pass -r as data, put -- before it.")]
    [InlineData("ls --sever x /", "ls has no option --sever; use --server. To pass --sever as data, put -- before it.")]
    [InlineData("ls / --sever x", "ls has no option --sever; use --server. To pass --sever as data, put -- before it.")]
    [InlineData("--sever x ls /", "ls has no option --sever; use --server. To pass --sever as data, put -- before it.")]
    [InlineData("set /a -x", null)]
    [InlineData("set /a -5 more", null)]
    [InlineData("delete -r /a --help", null)]
    [InlineData("[suggest:2] st", null)]
    [InlineData("rmr /x", "Unknown command 'rmr'. Did you mean 'deleteall'?")]
    [InlineData("create /x -- --ephemeral", null)]
    [InlineData("lock /l ./run --fast", null)]
    public void A_usage_error_suggests_what_was_probably_meant(string line, string? expected)
    {
        using var signals = new EndSignals();

        Assert.Equal(expected, CommandWords.Mistake(QuollCommand.Create(signals).Parse(line.Split(' '))));
    }

    [Theory]
    [InlineData("cat config", "For help, use --help.")]
    [InlineData("get /a b c", "For help, use get --help.")]
    public void A_usage_error_names_the_help_of_the_command_that_was_typed(string line, string expected)
    {
        using var signals = new EndSignals();

        Assert.Equal(expected, CommandWords.HelpHint(QuollCommand.Create(signals).Parse(line.Split(' '))));
    }

    [Theory]
    [InlineData("100", 100L)]
    [InlineData("-1", -1L)]
    [InlineData("1k", 1024L)]
    [InlineData("1.5MB", 1_572_864L)]
    [InlineData("4GiB", 4_294_967_296)]
    [InlineData("1.5", null)]
    [InlineData("k", null)]
    [InlineData("-1k", null)]
    [InlineData("1kk", null)]
    [InlineData("99999999999G", null)]
    public void A_size_may_have_a_unit(string text, long? bytes) => Assert.Equal(bytes, SizeOption.Read(text));

    [Theory]
    [InlineData(null, "a", "a")]
    [InlineData("/", "a", "/a")]
    [InlineData("/a/b", "../c/./d", "/a/c/d")]
    [InlineData("/a", "../..", "/")]
    [InlineData("/a", "/b", "/b")]
    [InlineData("/a", "queue/", "/a/queue/")]
    [InlineData("/a", "", "")]
    [InlineData("/a", "-x", "-x")]
    public void A_relative_path_begins_at_the_last_cd(string? current, string path, string expected) =>
        Assert.Equal(expected, new WorkingPath { Current = current }.Resolve(path));

    [Fact]
    public void An_acl_with_a_password_instead_of_its_hash_is_refused_and_the_error_has_the_hash()
    {
        var error = Assert.Throws<FormatException>(() => AclText.Parse("digest:super:secret:cdrwa"));

        Assert.EndsWith(
            "Use the hashed form: digest:super:lK75jTNcA+U9vtVEw5vB51mj/w4=", error.Message, StringComparison.Ordinal);
        Assert.Equal("super:lK75jTNcA+U9vtVEw5vB51mj/w4=", Assert.Single(AclText.Parse("digest:super:lK75jTNcA+U9vtVEw5vB51mj/w4=:r")).Id);
    }
}
