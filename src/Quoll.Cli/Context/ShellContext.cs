using System.CommandLine;
using System.Net.Security;
using System.Text.Json.Nodes;
using Quoll.Client;
using Quoll.Storage;
using Quoll.Tools.Subtrees;

namespace Quoll.Cli;

/// <summary>
/// The state that commands share: the console, and one client, which connects when it is first needed. A single command closes the client
/// at its end; the prompt keeps it for the next line.
/// </summary>
/// <param name="settings">The options of all commands.</param>
/// <param name="console">The console for results and questions.</param>
internal sealed class ShellContext(ShellSettings settings, ShellConsole console) : IAsyncDisposable
{
    private ZooKeeperClient? _client;

    /// <summary>The options of all commands.</summary>
    public ShellSettings Settings => settings;

    public ShellConsole Console => console;

    /// <summary>True at the prompt. There, watches continue in the background; a single command waits for its watch.</summary>
    public bool IsInteractive => settings.Start is not null;

    /// <summary>True if <c>zkCli.sh</c> has started the program.</summary>
    public bool IsZkCli => settings.ZkCli is not null;

    /// <summary>A single command of <c>quoll</c> waits for its watch, and passes data through pipes.</summary>
    public bool IsSingleCommand => !IsInteractive && !IsZkCli;

    /// <summary>The current client, or null.</summary>
    public ZooKeeperClient? Connected => _client;

    /// <summary>The watches that continue in the background of the prompt.</summary>
    public WatchBoard Watches { get; } = new(console);

    /// <summary>The logins that <c>addauth</c> has given to the current client.</summary>
    public List<Credential> Logins { get; } = [];

    public WorkingPath WorkingPath { get; } = new();

    /// <summary>The last word for which <see cref="Completions"/> was asked; null before the first.</summary>
    public string? WordToComplete { get; set; }

    /// <summary>Returns a client with a session.</summary>
    /// <exception cref="ConnectionLossException">No server created a session in time.</exception>
    public async ValueTask<ZooKeeperClient> ConnectAsync(ParseResult parsed, CancellationToken stop)
    {
        var client = ClientFor(parsed);
        await client.GetSessionAsync(stop);
        return client;
    }

    /// <summary>Returns the client, which may still be looking for a server.</summary>
    public ZooKeeperClient ClientFor(ParseResult parsed)
    {
        if (IsInteractive && settings.IsConnectionGiven(parsed))
            throw new UsageException("At the prompt, use connect and addauth instead of --server, --timeout and --auth.");
        return _client ??= new ZooKeeperClient(settings.Client(parsed));
    }

    /// <summary>Ends the session, if there is one.</summary>
    public async ValueTask CloseAsync()
    {
        await Watches.ClearAsync();
        if (_client is { } client)
            await client.DisposeAsync();
        _client = null;
        Logins.Clear();
    }

    /// <summary>Creates a command, and maps the exceptions of its action to messages and exit codes.</summary>
    /// <param name="name">The command's name.</param>
    /// <param name="help">A sentence, and examples on the further lines.</param>
    /// <param name="run">The action.</param>
    /// <param name="symbols">The command's arguments and options.</param>
    public Command Define(string name, string help, Func<Invocation, Task> run, params ReadOnlySpan<Symbol> symbols)
    {
        var command = new Command(name, help);
        foreach (var symbol in symbols)
        {
            if (symbol is Argument argument)
                command.Arguments.Add(argument);
            if (symbol is Option option)
                command.Options.Add(option);

            // A flag has no value: the next word is an argument of the command.
            if (symbol is Option<bool> flag)
                flag.Arity = ArgumentArity.Zero;
        }

        command.SetAction((parsed, stop) => RunAsync(run, parsed, stop));
        return command;
    }

    /// <inheritdoc cref="Define(string, string, Func{Invocation, Task}, ReadOnlySpan{Symbol})"/>
    public Command Define(string name, string help, Action<Invocation> run, params ReadOnlySpan<Symbol> symbols) =>
        Define(name, help, invocation =>
        {
            run(invocation);
            return Task.CompletedTask;
        }, symbols);

    public ValueTask DisposeAsync() => CloseAsync();

    private async Task<int> RunAsync(Func<Invocation, Task> run, ParseResult parsed, CancellationToken stop)
    {
        try
        {
            var invocation = new Invocation(this, parsed, stop);
            try
            {
                await run(invocation);
            }
            finally
            {
                // A failure to write the last lines, as on a full disk, is reported like any other.
                console.Flush();
            }

            return invocation.ExitCode;
        }
        catch (Exception e) when (CodeOf(e, stop) is { } code)
        {
            Report(e);
            return code;
        }
        finally
        {
            console.Progress(null);
            if (!IsInteractive)
                await CloseAsync();
        }
    }

    // Null for a fault of this program.
    private static int? CodeOf(Exception e, CancellationToken stop) => e switch
    {
        CopyException { InnerException: { } cause } => CodeOf(cause, stop),
        FormatException or ArgumentException => Cli.ExitCode.Usage,
        ZooKeeperException refusal => Errors.ToExitCode(refusal),
        ShellException or CopyException or IOException or UnauthorizedAccessException => Cli.ExitCode.Refused,
        StorageException or InvalidDataException or OutOfMemoryException => Cli.ExitCode.Refused,
        OperationCanceledException when stop.IsCancellationRequested => Cli.ExitCode.Interrupted,
        _ => null,
    };

    private void Report(Exception e)
    {
        if (e is CopyException { InnerException: { } cause })
            Report(cause);
        var message = e switch
        {
            OperationCanceledException => null,
            OutOfMemoryException and not InsufficientMemoryException => "The command has run out of memory.",
            ZooKeeperException refusal when IsZkCli => Errors.AsZkCli(refusal),
            ZooKeeperException refusal => Errors.Explain(refusal, _client),

            // The name of the parameter means nothing to the user.
            ArgumentException wrong => wrong.Message.Replace($" (Parameter '{wrong.ParamName}')", "", StringComparison.Ordinal),
            _ => e.Message,
        };
        if (message is not null)
            console.Error(message);
    }
}

/// <summary>A running command.</summary>
internal sealed class Invocation(ShellContext shell, ParseResult parsed, CancellationToken stop)
{
    public ShellContext Shell => shell;

    public ShellConsole Console => shell.Console;

    public ParseResult Parsed => parsed;

    public CancellationToken Stop => stop;

    /// <summary>The exit code, unless the command throws an exception.</summary>
    public int ExitCode { get; set; }

    // Looked up once, and not for each line of an answer.
    public ByteFormat Bytes { get; } = shell.Settings.Bytes(parsed);

    /// <summary>The options for TLS; null for connections without it.</summary>
    public Func<SslClientAuthenticationOptions>? Tls => shell.Settings.Client(parsed).Tls;

    /// <summary>The value of <c>--timeout</c>; null without that option.</summary>
    public TimeSpan? Timeout => shell.Settings.GivenTimeout(parsed);

    /// <summary>The servers of <c>--server</c>, as host:port.</summary>
    public IEnumerable<string> Servers =>
        from server in ServerList.Split('/')[0].Split(',', StringSplitOptions.TrimEntries)
        select server.LastIndexOf(':') > server.LastIndexOf(']') ? server : $"{server}:2181";

    /// <summary>The path after the servers in <c>--server</c>; null without one.</summary>
    public string? Chroot => ServerList.TrimEnd('/').Split('/', 2) is [_, var path] ? $"/{path}" : null;

    private string ServerList => shell.Settings.Client(parsed).ConnectionString;

    public OutputFormat Format { get; } = shell.Settings.Format(parsed);

    /// <summary>Returns a client with a session.</summary>
    public ValueTask<ZooKeeperClient> ConnectAsync() => shell.ConnectAsync(parsed, stop);

    public T Get<T>(Argument<T> argument) => parsed.GetValue(argument)!;

    public T? Get<T>(Option<T> option) => parsed.GetValue(option);

    /// <summary>Writes a result as text or as JSON.</summary>
    public void Show(Func<string> text, Func<JsonNode?> json)
    {
        if (Format == OutputFormat.Json)
            Console.Line(JsonAnswer.Write(json()));
        else if (text() is { Length: > 0 } written)
            Console.Line(written);
    }

    /// <summary>Writes a result, of which Apache's shell writes the remark to standard error.</summary>
    public void Show(string remark, string text, Func<JsonNode?> json)
    {
        if (Format == OutputFormat.Text)
            (shell.IsZkCli ? Console.Note : (Action<string>)Console.Line)(remark);
        Show(() => text, json);
    }

    /// <summary>Asks the user before the command destroys something.</summary>
    /// <exception cref="ShellException">The user did not confirm.</exception>
    public void Confirm(string question)
    {
        if (shell.Settings.Yes(parsed))
            return;
        if (!Console.IsTerminal)
            throw new UsageException($"{question} Cannot prompt without a terminal. Use --yes to confirm.");
        if (!Console.Ask(question))
            throw new ShellException("Nothing was done.");
    }
}

/// <summary>A command failed for a reason other than a server's error.</summary>
internal sealed class ShellException(string message) : Exception(message);
