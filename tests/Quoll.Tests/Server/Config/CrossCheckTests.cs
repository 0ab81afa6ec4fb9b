using System.Net;
using System.Text;
using Quoll.Core.Sessions;
using Quoll.Server.Config;

namespace Quoll.Tests.Server.Config;

public class CrossCheckTests : ConfigScratch
{
    [Fact]
    public void A_file_needs_a_data_directory_and_a_port()
    {
        var errors = ReadText("# nothing\n").Errors;

        Assert.Equal([("dataDir", "dataDir is missing"), ("clientPort", "clientPort is missing")], errors.Select(e => (e.Key!, e.Message)));
    }

    [Theory]
    [InlineData("2", "clientPort is missing")]
    [InlineData("none", "myid")]
    public void A_port_counts_as_missing_only_if_the_own_line_of_a_dynamic_file_is_known(string id, string error)
    {
        var members = Path.Combine(Root, "zoo.cfg.dynamic");
        File.WriteAllText(members, "server.1=127.0.0.1:2888:3888;2181\nserver.2=127.0.0.1:2889:3889\n");
        File.WriteAllText(Path.Combine(Directory.CreateDirectory(DataDir).FullName, "myid"), id);

        var errors = ReadText($"dataDir={DataDir}\ninitLimit=10\nsyncLimit=5\ndynamicConfigFile={members}\n").Errors;

        Assert.Contains(error, Assert.Single(errors).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", 1)]
    [InlineData("jute.maxbuffer=16777216", 0)]
    public void The_extensions_of_ClickHouse_ask_for_larger_requests(string limit, int warnings) => Assert.Equal(
        warnings, ReadText($"dataDir={DataDir}\nclientPort=2181\nclickHouseExtensions=true\n{limit}").Warnings
            .Count(warning => warning.Key == "clickHouseExtensions"));

    [Fact]
    public void An_address_without_a_port_is_an_error()
    {
        var error = Assert.Single(ReadText($"dataDir={DataDir}\nclientPortAddress=127.0.0.1\n").Errors);

        Assert.Equal((2, "clientPortAddress is set but clientPort is not"), (error.Line, error.Message));
    }

    [Fact]
    public void A_set_option_can_add_what_the_file_lacks()
    {
        var result = ReadText("tickTime=2000\n", ("dataDir", DataDir), ("clientPort", "0"));

        Assert.Empty(result.Errors);
        Assert.Equal(0, result.Config!.Listen.Port);
    }

    [Fact]
    public void The_secret_of_the_sessions_is_the_content_of_a_file_without_its_line_end()
    {
        var file = Path.Combine(Root, "secret");
        File.WriteAllText(file, "\uFEFFsixteen letters!\r\n");
        var secret = Good($"sessionSecretFile={file}", "sessionSecretUse=give").Peer.SessionSecret!;
        Assert.Equal(("sixteen letters!", SecretUse.Give), (Encoding.UTF8.GetString(secret.Bytes), secret.Use));
        Assert.Equal(SecretUse.Require, Good($"sessionSecretFile={file}").Peer.SessionSecret!.Use);

        File.WriteAllText(file, "short\n");
        Assert.Contains("has 5 characters", OnlyError($"sessionSecretFile={file}").Message, StringComparison.Ordinal);
        Assert.Contains("cannot be read", OnlyError($"sessionSecretFile={file}.none").Message, StringComparison.Ordinal);
        Assert.Equal("sessionSecretUse is set but sessionSecretFile is not", OnlyError("sessionSecretUse=accept").Message);
    }

    [Fact]
    public void Whoever_closes_only_the_ports_for_clients_has_a_warning()
    {
        string[] ensemble = ["server.1=a:2888:3888", "server.2=b:2888:3888", "initLimit=10", "syncLimit=5"];
        string[] closed = ["enforce.auth.enabled=true", "enforce.auth.schemes=digest"];
        Directory.CreateDirectory(DataDir);
        File.WriteAllText(Path.Combine(DataDir, "myid"), "1");

        Assert.StartsWith(
            "enforce.auth.enabled does not protect the ports between servers", OnlyWarning([.. ensemble, .. closed]).Message,
            StringComparison.Ordinal);
        Assert.Empty(ReadWith(ensemble).Warnings);
        Assert.Empty(ReadWith(closed).Warnings);
    }

    [Fact]
    public void The_minimum_session_timeout_must_not_exceed_the_maximum()
    {
        var inverted = OnlyError("minSessionTimeout=9000", "maxSessionTimeout=8000");
        Assert.Equal("minSessionTimeout (9000 ms) must not be larger than maxSessionTimeout (8000 ms)", inverted.Message);
        Assert.Equal("maxSessionTimeout", OnlyError("maxSessionTimeout=5999").Key);
        Assert.Equal(60_000, Good("minSessionTimeout=60000").Peer.MinSessionTimeout);
        Assert.Equal("tickTime", OnlyError("tickTime=2000000000").Key);
    }

    [Fact]
    public void A_single_server_line_means_a_standalone_server()
    {
        Assert.Equal(2181, Good("server.1=localhost:2888:3888").Listen.Port);
        Assert.Equal(2181, Good("server.1=[::1]:2888:3888:participant;0.0.0.0:2181").Listen.Port);

        var fromLine = ReadText($"dataDir={DataDir}\nserver.1=localhost:2888:3888;127.0.0.1:2182").Config!;
        Assert.Equal((IPAddress.Loopback, 2182), (fromLine.Listen.Address!, fromLine.Listen.Port));
    }

    [Theory]
    [InlineData("server.1=localhost:2888:3888:observer", "must be a participant")]
    [InlineData("server.1=localhost:2888:3888;2182", "differs from clientPort")]
    [InlineData("server.1=localhost:2888:3888;2181;2281;1", "at most two semicolons")]
    [InlineData("server.1=localhost", "expected host:port:port")]
    [InlineData("server.1=localhost:2888:3888;abc", "expected [host:]port")]
    [InlineData("server.one=localhost:2888:3888", "expected server.N, where N is the server's id")]
    public void A_single_server_line_must_be_valid_for_a_standalone_server(string line, string what) =>
        Assert.Contains(what, OnlyError(line).Message, StringComparison.Ordinal);

    [Fact]
    public void Authentication_can_be_enforced_only_with_schemes_that_exist()
    {
        Assert.Equal(["digest", "ip"], Good("enforce.auth.enabled=true", "enforce.auth.schemes=digest, ip").Auth.EnforcedSchemes);
        Refused("no authentication scheme sasl", "enforce.auth.schemes=digest,sasl");
        Refused("must list the schemes");
        Refused("no authentication scheme digest", "enforce.auth.schemes=digest", "DigestAuthenticationProvider.enabled=false");

        void Refused(string what, params string[] lines) =>
            Assert.Contains(what, OnlyError(["enforce.auth.enabled=true", .. lines]).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_limit_for_waiting_requests_has_a_warning_if_none_waits()
    {
        Assert.Contains(
            "requests are not throttled", OnlyWarning("throttled_op_wait_time=100").Message, StringComparison.Ordinal);
        var throttle = Good("throttled_op_wait_time=100", "zookeeper.request_throttle_max_requests=7").Peer.Throttle;
        Assert.Equal((7, 100), (throttle.MaxRequests, throttle.MaxWait));
    }

    [Fact]
    public void The_whitelist_always_has_srvr_and_a_star_allows_all_commands()
    {
        Assert.Equal(["ruok", "srvr"], Good("4lw.commands.whitelist=ruok").Commands.Order());
        Assert.Equal(["view"], WordNames.All.Except(Good("4lw.commands.whitelist=stat, *").Commands));
        Assert.Contains(
            "there is no command 'ruokk'",
            OnlyWarning("4lw.commands.whitelist=ruokk,stat").Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Logs_and_snapshots_in_the_wrong_directory_are_errors()
    {
        var logDir = Path.Combine(Root, "logs");
        Touch(logDir, "snapshot.0");
        Touch(DataDir, "log.1");

        var errors = ReadWith($"dataLogDir={logDir}").Errors;

        Assert.Equal([("dataLogDir", 3), ("dataDir", 1)], errors.Select(error => (error.Key!, error.Line!.Value)));
    }

    [Fact]
    public void One_directory_may_have_both()
    {
        Touch(DataDir, "snapshot.0");
        Touch(DataDir, "log.1");

        Good($"dataLogDir={DataDir}");
    }

    [Fact]
    public void A_missing_directory_is_an_error_only_when_it_may_not_be_created()
    {
        Good();
        Assert.Contains("does not exist", OnlyError("datadir.autocreate=false").Message, StringComparison.Ordinal);
        Directory.CreateDirectory(Path.Combine(DataDir, "version-2"));
        Good("datadir.autocreate=false");
    }

    [Fact]
    public void A_file_in_place_of_a_directory_is_an_error() =>
        Assert.Contains("it is a file", OnlyError($"dataLogDir={CfgPath}").Message, StringComparison.Ordinal);

    [Fact]
    public void The_answer_to_conf_is_the_same_as_Apaches() =>
        Assert.Equal(
            $"clientPort=40001\nsecureClientPort=-1\ndataDir={Path.Combine(DataDir, "version-2")}\n"
            + $"dataDirSize=67108880\ndataLogDir={Path.Combine(DataDir, "version-2")}\n"
            + "dataLogSize=457\ntickTime=2000\nmaxClientCnxns=60\nminSessionTimeout=4000\nmaxSessionTimeout=40000\n"
            + "clientPortListenBacklog=-1\nserverId=0\n",
            ConfCommand.Render(Good("tickTime=2000"), [40001], new DirectorySizes(Data: 67108880, Log: 457)));

    private static void Touch(string directory, string name)
    {
        Directory.CreateDirectory(Path.Combine(directory, "version-2"));
        File.WriteAllText(Path.Combine(directory, "version-2", name), "");
    }
}
