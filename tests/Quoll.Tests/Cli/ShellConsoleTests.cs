using Quoll.Cli.Shell;

namespace Quoll.Tests.Cli;

/// <summary>Text that clients have chosen cannot control a terminal.</summary>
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

    [Fact]
    public void A_name_cannot_reverse_the_writing_direction() =>
        Assert.Equal("a\\u202egnp.exe \\u2067 שלום", ShellConsole.Escape("a\u202egnp.exe \u2067 שלום"));
}
