using System.CommandLine;
using Quoll.Cli;
using static Quoll.Tests.Docs.GeneratedTables;

namespace Quoll.Tests.Docs;

/// <summary>The <see cref="GeneratedTables"/> of commands, in the groups of <c>--help</c>.</summary>
public sealed class CommandReferenceTests
{
    private readonly Command _common = new("common");

    [Fact]
    public async Task The_page_has_all_commands_of_the_program_and_of_the_prompt()
    {
        using var signals = new EndSignals();
        var settings = new ShellSettings();
        settings.AddTo(_common);
        await using var prompt = new Prompt(new ShellContext(settings, ShellConsole.OfProcess()), signals);
        var root = QuollCommand.Create(signals);
        var ofProgram = root.Subcommands.Select(command => command.Name).ToHashSet();
        var ofPrompt = prompt.Commands.Select(command => command.Name).ToHashSet();
        foreach (var command in prompt.Commands.Where(command => !ofProgram.Contains(command.Name)))
            root.Subcommands.Add(command);

        var groups =
            from commands in CommandGroups.Of(root)
            let rows = commands.SelectMany(command => RowsOf(command, "", MarkOf(command.Name)))
            select $"## {commands.Key}\n\n{Table(["command", "purpose"], rows)}";
        var options =
            from option in _common.Options
            where !option.Hidden
            select new[] { Code([.. option.Aliases, UsageOf(option)]), option.Description! };

        Check(
            "commands.md", ("commands", string.Join('\n', groups)), ("options", Table(["option", "meaning"], options)));

        string MarkOf(string name) => !ofPrompt.Contains(name) ? " ¹" : ofProgram.Contains(name) ? "" : " ²";
    }

    private IEnumerable<string[]> RowsOf(Command command, string parent, string mark)
    {
        var options = command.Options.Where(option => !option.Hidden)
            .ExceptBy(_common.Options.Select(option => option.Name), option => option.Name)
            .Select(option => option.Required ? UsageOf(option) : $"[{UsageOf(option)}]");
        var arguments = command.Arguments.Where(argument => !argument.Hidden).Select(UsageOf);
        var usage = string.Join(' ', options.Concat(arguments).Prepend(parent + command.Name));
        return command.Subcommands.SelectMany(child => RowsOf(child, $"{command.Name} ", mark))
            .Prepend([Code(usage) + mark, command.Description!.Split('\n')[0]]);
    }

    private static string UsageOf(Option option)
    {
        if (option.ValueType == typeof(bool))
            return option.Name;
        var value = option.HelpName ?? (option.ValueType.IsEnum ? ChoicesOf(option.ValueType) : "value");
        return $"{option.Name} {Placeholder(value)}";
    }

    private static string Placeholder(string name) => name.Contains('|') ? name : name.ToUpperInvariant();

    private static string ChoicesOf(Type type) => string.Join('|', Enum.GetNames(type)).ToLowerInvariant();

    private static string UsageOf(Argument argument)
    {
        var name = Placeholder(argument.Name) + (argument.Arity.MaximumNumberOfValues > 1 ? "..." : "");
        return argument.Arity.MinimumNumberOfValues == 0 ? $"[{name}]" : name;
    }
}
