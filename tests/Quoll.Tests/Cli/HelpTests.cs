using System.CommandLine;
using Quoll.Cli;

namespace Quoll.Tests.Cli;

public sealed class HelpTests
{
    [Fact]
    public void Commands_and_options_have_a_description_and_each_command_has_an_example()
    {
        using var signals = new EndSignals();
        var root = QuollCommand.Create(signals);
        Assert.True(root.Subcommands.Count > 40);
        foreach (var command in root.Subcommands)
        {
            Assert.Matches("^[A-Z][^\n]+[.]$", command.Description);
            foreach (var option in command.Options.Where(option => !option.Hidden))
                Assert.False(string.IsNullOrEmpty(option.Description), $"{command.Name} {option.Name}");
            var help = HelpOf(root, command.Name, "--help");
            Assert.Matches($@"\nExamples?:\n(  .*\n)*  .*\b{command.Name}\b", help);
        }
    }

    [Fact]
    public void The_list_of_all_commands_has_each_in_a_group_within_80_columns()
    {
        using var signals = new EndSignals();
        var root = QuollCommand.Create(signals);
        var lines = HelpOf(root, "--help").Split('\n');
        var listed = lines.SkipWhile(line => line != "Everyday:").Where(line => line is [' ', ' ', >= 'a', ..])
            .Select(line => line.Trim().Split(' ')[0]).ToList();
        Assert.Equal(root.Subcommands.Select(command => command.Name).Order(), listed.Order());
        Assert.Equal("status", listed[0]);
        Assert.DoesNotContain("Other:", lines);
        Assert.DoesNotContain(lines, line => line.Length > 80);
    }

    [Fact]
    public async Task Help_is_no_mistake_although_the_commands_arguments_are_missing()
    {
        using var signals = new EndSignals();
        Assert.Equal(ExitCode.Clean,
            await CommandRunner.RunAsync(QuollCommand.Create(signals), ["get", "--help"], signals.Stop));
    }

    private static string HelpOf(RootCommand root, params string[] words)
    {
        using var output = new StringWriter { NewLine = "\n" };
        Assert.Equal(0, root.Parse(words).Invoke(new InvocationConfiguration { Output = output }));
        return output.ToString().ReplaceLineEndings("\n");
    }
}
