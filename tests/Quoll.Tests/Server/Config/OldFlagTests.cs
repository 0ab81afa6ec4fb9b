using Quoll.Cli.Doctor;
using Quoll.Tools.Findings;

namespace Quoll.Tests.Server.Config;

/// <summary>A flag in java.env contradicts a line that Apache's server ignores.</summary>
public sealed class OldFlagTests : ConfigScratch
{
    private const string One = "initLimit=5\nsyncLimit=2\nserver.1=127.0.0.1:2888:3888";

    [Theory]
    [InlineData("", 8000)]
    [InlineData(One, 8000)]
    [InlineData(One + "\nserver.2=127.0.0.2:2888:3888", 2000)]
    [InlineData(One + "\nstandaloneEnabled=false\nreconfigEnabled=true", 2000)]
    public void Only_a_standalone_server_prefers_the_larger_buffer_of_the_file(string members, int size)
    {
        File.WriteAllText(Path.Combine(Directory.CreateDirectory(DataDir).FullName, "myid"), "1");
        WriteFlags("-Djute.maxbuffer=2000");

        Assert.Equal(size, Good("jute.maxbuffer=8000", members).Limits.MaxFrame);
    }

    [Fact]
    public void A_later_flag_a_later_line_and_the_command_line_lower_the_buffer()
    {
        WriteFlags("-Djute.maxbuffer=9000 -Djute.maxbuffer=2000");
        var set = ReadText($"dataDir={DataDir}\nclientPort=2181\njute.maxbuffer=8000", ("jute.maxbuffer", "1500"));

        Assert.Equal(1500, set.Config!.Limits.MaxFrame);
        Assert.Equal(2000, Good().Limits.MaxFrame);
        Assert.Equal(3000, Good("jute.maxbuffer=8000", "jute.maxbuffer=3000").Limits.MaxFrame);
    }

    [Theory]
    [InlineData("admin.serverAddress", "127.0.0.1", "0.0.0.0")]
    [InlineData("admin.enableServer", "false", "true")]
    [InlineData("ssl.clientAuth", "need", "want")]
    [InlineData("ssl.hostnameVerification", "true", "false")]
    [InlineData("skipACL", "no", "yes")]
    [InlineData("forceSync", "yes", "no")]
    [InlineData("4lw.commands.whitelist", "ruok", "*")]
    public void The_server_starts_and_doctor_fails_only_if_the_flag_is_looser(string key, string strict, string loose)
    {
        Assert.True(Fails($"zookeeper.{key}={strict}", loose));
        Assert.False(Fails($"zookeeper.{key}={loose}", strict));
        Assert.False(Fails($"zookeeper.{key}={loose}", loose));
        Assert.False(Fails($"{key}={strict}", loose));

        bool Fails(string line, string flag)
        {
            WriteFlags($"-Dzookeeper.{key}={flag}");
            var read = ReadWith(line);
            Assert.Empty(read.Errors);
            return MachineChecks.CheckConfiguration(read).Any(finding => finding.Weight == Weight.Fault);
        }
    }

    [Theory]
    [InlineData("admin.portUnification")]
    [InlineData("client.portUnification")]
    public void A_flag_that_turns_optional_TLS_off_admits_nobody_new(string key)
    {
        WriteFlags($"-Dzookeeper.{key}=false");

        Assert.Empty(FlagChecks.Run(ReadWith($"zookeeper.{key}=true")));
    }

    private void WriteFlags(string flags) => File.WriteAllText(Path.Combine(Root, "java.env"), $"JVMFLAGS='{flags}'");
}
