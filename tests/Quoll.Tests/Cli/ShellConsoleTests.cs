using Quoll.Cli;

namespace Quoll.Tests.Cli;

/// <summary>Text that clients have chosen cannot control a terminal, and progress stays out of the results.</summary>
public sealed class ShellConsoleTests
{
    private const string Raw = "\e[8mä\u009b\r\b\tb\r\nc";
    private const string Escaped = "\\u001b[8mä\\u009b\\u000d\\u0008\tb\nc";

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Only_the_stream_that_leads_to_a_terminal_is_escaped(bool isOutput)
    {
        using StringWriter output = new() { NewLine = "|" }, errors = new() { NewLine = "|" };
        var console = new ShellConsole(output, errors, TextReader.Null, isTerminal: false)
        {
            EscapesOutput = isOutput,
            EscapesErrors = !isOutput,
        };

        console.Line(Raw);
        console.Event(Raw);
        console.Error(Raw);
        console.Note(Raw);

        Assert.Equal($"{Escaped}|{Escaped}|", (isOutput ? output : errors).ToString());
        Assert.Equal($"{Raw}|{Raw}|", (isOutput ? errors : output).ToString());
    }

    [Theory]
    [InlineData(true, "\r\e[Kone\r\e[Knote|\r\e[Ktwo\r\e[K")]
    [InlineData(false, "\r\e[Kone\r\e[Knote|\r\e[Ktwo\r\e[K\r\e[Kthree")]
    public void Progress_goes_to_standard_error_and_ends_with_the_first_result_for_a_pipe(bool isPipe, string shown)
    {
        using StringWriter output = new() { NewLine = "|" }, errors = new() { NewLine = "|" };
        var console = new ShellConsole(output, errors, TextReader.Null, isTerminal: false)
        {
            ProgressDisplay = isPipe ? ProgressDisplay.UntilFirstResult : ProgressDisplay.Always,
        };

        console.Progress("one");
        console.Note("note");
        console.Progress("two");
        console.Line("result");
        console.Progress("three");

        Assert.Equal("result|", output.ToString());
        Assert.Equal(shown, errors.ToString());
    }

    [Fact]
    public void Results_in_a_file_leave_the_progress_on_the_terminal()
    {
        using StringWriter output = new(), errors = new() { NewLine = "|" };
        var console = new ShellConsole(output, errors, TextReader.Null, isTerminal: false)
        {
            ProgressDisplay = ProgressDisplay.BesideResults,
        };

        console.Progress("one");
        console.Line("result");
        Assert.Equal("\r\e[Kone", errors.ToString());
        console.Note("note");
        Assert.Equal("\r\e[Kone\r\e[Knote|", errors.ToString());
    }

    [Fact]
    public void A_name_cannot_reverse_the_writing_direction() =>
        Assert.Equal("a\\u202egnp.exe \\u2067 שלום", ShellConsole.Escape("a\u202egnp.exe \u2067 שלום"));
}
