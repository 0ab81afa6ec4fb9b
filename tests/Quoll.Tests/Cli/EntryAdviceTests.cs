using Quoll.Cli;
using Quoll.Cli.Members;
using Quoll.Core.Quorum;
using Quoll.Tools.Survey;

namespace Quoll.Tests.Cli;

/// <summary>An operator who follows the advice must not open a plaintext port on an ensemble with TLS.</summary>
public sealed class EntryAdviceTests
{
    [Fact]
    public void No_error_advises_a_client_port()
    {
        var unknown = Assert.Throws<UsageException>(
            () => MemberStates.AddressOf(3, new Dictionary<long, SurveyedServer>()));
        var malformed = Assert.Throws<UsageException>(() => MemberExchange.NumberOf("zk5"));

        Assert.Contains("--server", unknown.Message);
        Assert.DoesNotMatch(@";\d", unknown.Message + malformed.Message + EntryAdvice.AfterRefusal(EndingIn(";;2281")));
    }

    [Theory]
    [InlineData("", true)]
    [InlineData(";;2281", false)]
    [InlineData(";2181", false)]
    public void Entries_without_client_ports_are_changed_as_a_whole_list(string ending, bool isAdvised) =>
        Assert.Equal(isAdvised, EntryAdvice.AfterRefusal(EndingIn(ending)).Contains("-members"));

    [Theory]
    [InlineData("", ";2181", 1)]
    [InlineData(";;2281", ";2181;2281", 1)]
    [InlineData("", "", 0)]
    [InlineData(";;2281", ";;2281", 0)]
    [InlineData(";2181", ";2181", 0)]
    public void Only_the_first_plaintext_port_gets_a_warning(string current, string added, int warnings) =>
        Assert.Equal(
            warnings, EntryAdvice.PlaintextWarnings(EndingIn(current), [$"server.3=zk5:2888:3888{added}"]).Count());

    private static EnsembleConfig EndingIn(string ending) =>
        EnsembleConfig.Parse($"server.1=zk1:2888:3888{ending}\nserver.2=zk2:2888:3888{ending}")!;
}
