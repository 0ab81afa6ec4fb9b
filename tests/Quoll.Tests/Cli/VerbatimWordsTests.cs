using System.CommandLine;
using System.CommandLine.Invocation;
using System.CommandLine.Parsing;
using System.Text.RegularExpressions;
using Quoll.Cli;

namespace Quoll.Tests.Cli;

/// <summary>Data and the words of a job reach their command as typed, or the user learns why not.</summary>
public sealed class VerbatimWordsTests : IDisposable
{
    private const string Advice = "put -- before";

    private static readonly string[] Pieces =
    [
        "-", "-", "--", "=", ":", " ", "@", "[", "]", "/", "\"", "'", "?", "s", "y", "h", "e", "c", "p", "b", "v", "t",
        "f", "o", "K3", "1", "é", "\uFFFD", "\n", "true", "json", "server", "help", "version", "yes", "timeout", "file",
        "set", "put", "lock", "suggest",
    ];

    private readonly EndSignals _signals = new();
    private readonly RootCommand _root;

    public VerbatimWordsTests() => _root = QuollCommand.Create(_signals);

    private enum Outcome
    {
        Exact,
        Refused,
        Option,
    }

    public void Dispose() => _signals.Dispose();

    [Theory]
    [InlineData("put /v")]
    [InlineData("set /v")]
    [InlineData("create /v")]
    [InlineData("addauth digest")]
    [InlineData("lock /l job")]
    [InlineData("elect /l job")]
    [InlineData("cron /l job")]
    public void A_random_word_is_passed_exactly_or_refused_with_advice_or_is_an_option(string line) =>
        CheckRandomWords(_root, line.Split(' '));

    [Theory]
    [InlineData("set /v")]
    [InlineData("lock /l job")]
    public async Task The_same_holds_at_the_prompt(string line)
    {
        await using var prompt = new Prompt(new ShellContext(new ShellSettings(), ShellConsole.OfProcess()), _signals);

        CheckRandomWords(prompt.Commands.First().Parents.OfType<RootCommand>().Single(), line.Split(' '));
    }

    [Theory]
    [InlineData("put", "/v", "-server -Xmx1g")]
    [InlineData("put", "/v", "-yK3vQ")]
    [InlineData("put", "/v", "-hK3vQ")]
    [InlineData("set", "/v", "-s=1")]
    [InlineData("set", "/v", "-s/K3vQ")]
    [InlineData("set", "/v", "-s=")]
    [InlineData("set", "/v", "-ys=")]
    [InlineData("set", "/v", "--yes:K3vQ")]
    [InlineData("set", "/v", "--help=K3vQ")]
    [InlineData("set", "/v", "-=K3vQ")]
    [InlineData("set", "-v1", "-s/v", "-yK3vQ")]
    [InlineData("create", "/v", "-esK3vQ", "world:anyone:r")]
    [InlineData("multi", "set /v a", "-yes")]
    [InlineData("lock", "/l", "-yes")]
    [InlineData("lock", "/l", "echo", "-yes")]
    [InlineData("lock", "/l", "echo", "es", "-yes", "es")]
    [InlineData("lock", "/l", "psql", "-h", "db1")]
    [InlineData("lock", "/l", "psql", "-yh")]
    [InlineData("elect", "/l", "java", "-help")]
    [InlineData("cron", "/l", "job", "--help")]
    public void A_word_that_would_be_cut_or_keep_the_job_from_running_is_refused(params string[] words)
    {
        var refusal = new VerbatimWords(new ParsedLine(_root, words)).Refusal();

        Assert.Contains(Advice, refusal);
        Assert.DoesNotContain("K3vQ", refusal);
    }

    [Theory]
    [InlineData("get -s/v", "get -s /v")]
    [InlineData("ls -R/v", "ls -R /v")]
    [InlineData("create -es /v x", "create -e -s /v x")]
    [InlineData("create /v -es x", "create /v -e -s x")]
    [InlineData("set -s/v x", "set -s /v x")]
    [InlineData("set /v -v1 x", "set /v -v 1 x")]
    [InlineData("set /v -sv1 --output=json x", "set /v -s -v 1 --output json x")]
    [InlineData("set /v -5", "set /v -5")]
    [InlineData("set /v -y", "set /v -y")]
    [InlineData("set /v -help", "set /v --help")]
    [InlineData("set /v -server zk1 -- -server", "set /v --server zk1 -- -server")]
    [InlineData("set /v --file -server", "set /v --file -server")]
    [InlineData("set /v @words", "set /v @words")]
    [InlineData("set /v [suggest]", "set /v [suggest]")]
    [InlineData("multi check -o json", "multi check -o json")]
    [InlineData("lock /l -h", "lock /l -h")]
    [InlineData("lock /l --wait=1 ls -lh --all", "lock /l --wait 1 ls -lh --all")]
    [InlineData("lock /l -- java -server -help -- -y", "lock /l -- java -server -help -- -y")]
    [InlineData("cron /l -ojson", "cron /l -o json")]
    public void Joined_options_and_whole_words_pass_without_a_message(string typed, string tokens)
    {
        var line = new ParsedLine(_root, typed.Split(' '));
        var verbatim = new VerbatimWords(line);

        Assert.Equal(tokens.Split(' '), line.Result.Tokens.Select(token => token.Value));
        Assert.Null(verbatim.Refusal() ?? verbatim.Warning() ?? CommandWords.Mistake(line.Result));
        Assert.IsNotType<ParseErrorAction>(line.Result.Action);
    }

    [Theory]
    [InlineData("lock -y /l job a --timeout 30 -y b", "--timeout, -y")]
    [InlineData("elect /l java -server zk1 --auth=digest:ann:secret", "-server, --auth")]
    [InlineData("cron /l git checkout -- file", "--")]
    public void Options_behind_the_program_are_refused(string typed, string taken)
    {
        var refusal = new VerbatimWords(new ParsedLine(_root, typed.Split(' '))).Refusal();

        Assert.Contains($" would take {taken} from ", refusal);
    }

    [Theory]
    [InlineData("lock -s zk1 /a -- true", "lock has no option -s.")]
    [InlineData("lock /a -s zk1 -- true", "lock has no option -s.")]
    [InlineData("lock /a --wiat 5 ./job", "lock has no option --wiat; use --wait.")]
    [InlineData("elect --timeout 5 --password=secret /a -- true", "elect has no option --password.")]
    [InlineData("cron /a --shedule @daily -- true", "cron has no option --shedule; use --schedule.")]
    [InlineData("cron /a --unknown", "cron has no option --unknown.")]
    [InlineData("lock /a -- -odd-name -s", null)]
    public void An_unknown_option_before_the_program_is_named(string typed, string? expected) =>
        Assert.Equal(expected, new VerbatimWords(new ParsedLine(_root, typed.Split(' '))).Refusal());

    private static void CheckRandomWords(RootCommand root, string[] start)
    {
        var random = new Random(7);
        var options = OptionForms(root.Subcommands.Single(command => command.Name == start[0]));
        var seen = new HashSet<Outcome>();
        for (var round = 0; round < 500; round++)
        {
            var word = (round % 3 == 0 ? "" : "-") + string.Concat(random.GetItems(Pieces, random.Next(4)));
            var outcome = OutcomeOf(new ParsedLine(root, [.. start, word]), [.. start[1..], word]);
            Assert.True(outcome != Outcome.Option || options.IsMatch(word), $"'{word}' is changed silently");
            seen.Add(outcome);

            var line = new ParsedLine(root, [.. start[..2], "--", .. start[2..], word]);
            Assert.True(OutcomeOf(line, [.. start[1..], word]) == Outcome.Exact, $"'{word}' is changed after --");
        }

        // A job loses no word to an option.
        Assert.Equal(start.Length > 2 ? [Outcome.Exact, Outcome.Refused] : Enum.GetValues<Outcome>(), seen.Order());
    }

    private static Outcome OutcomeOf(ParsedLine line, string[] arguments)
    {
        var verbatim = new VerbatimWords(line);
        var (mistake, warning) = (verbatim.Refusal() ?? CommandWords.Mistake(line.Result), verbatim.Warning());
        if (mistake is not null || line.Result.Errors.Count > 0)
        {
            Assert.True($"{warning}{mistake}".Contains(Advice, StringComparison.Ordinal), $"'{arguments[^1]}'");
            return Outcome.Refused;
        }

        if (ArgumentsOf(line).SequenceEqual(arguments) && warning is null)
            return Outcome.Exact;

        // No part of an option becomes an argument.
        Assert.Equal(arguments[..^1], ArgumentsOf(line));
        Assert.Null(warning);
        return Outcome.Option;
    }

    private static IEnumerable<string> ArgumentsOf(ParsedLine line) =>
        line.Result.CommandResult.Children.OfType<ArgumentResult>()
            .SelectMany(result => result.Tokens).Select(token => token.Value);

    // A name, a name with its value, or joined flags, of which the last may have a value.
    private static Regex OptionForms(Command command)
    {
        var options = command.Options.Concat(command.Parents.OfType<Command>().Single().Options);
        var names = options.SelectMany(option => option.Aliases.Append(option.Name), (option, name) => (option, name))
            .ToLookup(each => each.option.Arity.MaximumNumberOfValues > 0, each => each.name);
        var (flags, withValue) = (names[false].Append("-help").Append("--"), names[true]);
        var joined = $"-[{Letters(flags)}]+|-[{Letters(flags)}]*[{Letters(withValue)}].+";
        return new Regex($@"^({Any(flags)}|({Any(withValue)})[=:].+|{joined})\z", RegexOptions.Singleline);

        static string Any(IEnumerable<string> all) => string.Join('|', all.Select(Regex.Escape));

        static string Letters(IEnumerable<string> all) =>
            string.Concat(all.Where(each => each is [_, not '-']).Select(each => each[1]));
    }
}
