using System.Text;
using Quoll.Cli;
using Quoll.Server.Config;

namespace Quoll.Tests.Server.Config;

/// <summary>Files that are not UTF-8, or not in all of their lines.</summary>
public sealed class TextEncodingTests : ConfigScratch
{
    private const string Module = "org.apache.zookeeper.server.auth.DigestLoginModule required";

    [Fact]
    public void A_comment_in_another_encoding_changes_no_value()
    {
        WriteConfig($"dataDir={DataDir}-数据\nclientPort=2181\n");
        File.AppendAllText(CfgPath, "# Zürich\n", Encoding.Latin1);
        var script = Write("java.env", "JVMFLAGS='-Dzookeeper.audit.file=审计'\n", Encoding.UTF8);
        File.AppendAllText(script, "# Zürich\necho Zürich\nJVMFLAGS+=' -Dother=Zürich' # Zürich\n", Encoding.Latin1);

        var read = ServerConfigReader.Read(CfgPath, []);

        Assert.Equal(($"{DataDir}-数据", "审计"), (read.Config!.Storage.DataDir, read.Find("audit.file")!.Value));
    }

    [Theory]
    [InlineData("zoo.cfg", "# Zürich\nssl.keyStore.password=grün")]
    [InlineData("java.env", "# Zürich\nJVMFLAGS=-Dzookeeper.ssl.keyStore.password=grün")]
    [InlineData("jaas.conf", $"/* Zürich */ Server {{ {Module} // Zürich\n user_ann=\"grün\"; }};")]
    [InlineData("jaas.conf", $"Server {{ {Module}\n user_grün=pw; }};")]
    public void A_value_in_another_encoding_is_refused_with_its_line_but_not_shown(string name, string text)
    {
        WriteConfig($"dataDir={DataDir}\nclientPort=2181\n");
        var path = Write(name, text, Encoding.Latin1);

        var error = Assert.Single(ReadWithLogin().Errors, error => error.Message.Contains("not UTF-8"));

        Assert.Equal((path, 2), (error.File, error.Line));
        Assert.DoesNotContain("gr", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_line_in_another_encoding_is_refused_without_a_key_if_it_has_none()
    {
        Write("zoo.cfg", EscapePaths($"dataDir={DataDir}\nclientPort=2181\n") + "ÊýÝ", Encoding.Latin1);

        var error = Assert.Single(ReadWithLogin().Errors, error => error.Line == 3);

        Assert.StartsWith("the line is not UTF-8", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    [InlineData("utf-16BE")]
    public void A_byte_order_mark_decides_for_each_file(string name)
    {
        var encoding = Encoding.GetEncoding(name);
        Write("zoo.cfg", EscapePaths($"dataDir={DataDir}\nclientPort=2181"), encoding);
        Write("java.env", "JVMFLAGS=-Dzookeeper.snapCount=7", encoding);
        var login = Write("jaas.conf", $"Server {{ {Module} user_ann=\"grün\"; }};", encoding);

        Assert.Equal(7, ReadWithLogin().Config!.Peer.SnapCount);
        Assert.Equal("grün", JaasFile.Read(login, new())!.Sections["Server"][0].Options["user_ann"]);
    }

    [Theory]
    [InlineData("zoo.cfg", "sslQuorum=true")]
    [InlineData("java.env", "JVMFLAGS=-Dzookeeper.enforce.auth.enabled=true")]
    public void UTF_16_without_a_mark_is_refused(string name, string text)
    {
        WriteConfig($"dataDir={DataDir}\nclientPort=2181\n");
        var path = Write(name, text, new UnicodeEncoding(bigEndian: false, byteOrderMark: false));

        var errors = ServerConfigReader.Read(CfgPath, []).Errors;

        Assert.Contains(errors, error => error.File == path && error.Message.Contains("UTF-8"));
    }

    [Fact]
    public void The_shell_refuses_a_password_in_another_encoding()
    {
        var login = Write("login.conf", $"Client {{ {Module}\nusername=ann password=\"grün\"; }};", Encoding.Latin1);
        var names = Write("a.cfg", EscapePaths($"{SaslKeys.LoginFile}={login}"), Encoding.UTF8);
        var has = Write("b.cfg", "# Zürich\nssl.keyStore.password=grün", Encoding.Latin1);

        Assert.All([names, has], file => Assert.Matches(
            ":2: .*not UTF-8", Assert.Throws<UsageException>(() => ClientConfiguration.Read(file)).Message));
    }

    [Theory]
    [InlineData("dataDir", "snapshot.0")]
    [InlineData("dataLogDir", "log.1")]
    public void An_empty_directory_is_refused_while_the_one_of_Apaches_server_has_data(string key, string file)
    {
        var line = $"{key}={Path.Combine(Root, "Zürich")}";
        Good(line);

        Fill("ZÃ¼rich");
        Assert.Contains("ZÃ¼rich has", OnlyError(line).Message, StringComparison.Ordinal);

        Fill("Zürich");
        Good(line);

        void Fill(string name) => File.WriteAllText(
            Path.Combine(Directory.CreateDirectory(Path.Combine(Root, name, "version-2")).FullName, file), "");
    }

    private ConfigReport ReadWithLogin() =>
        ServerConfigReader.Read(CfgPath, [new(SaslKeys.LoginFile, Path.Combine(Root, "jaas.conf"))]);

    private string Write(string name, string text, Encoding encoding)
    {
        var path = Path.Combine(Root, name);
        File.WriteAllText(path, text, encoding);
        return path;
    }
}
