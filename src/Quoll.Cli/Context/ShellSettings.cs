using System.Collections.Concurrent;
using System.CommandLine;
using System.CommandLine.Parsing;
using System.Text;
using Quoll.Cli.Platform;
using Quoll.Client;
using Quoll.Protocol.Platform;
using Quoll.Server.Config;

namespace Quoll.Cli;

/// <summary>The format in which the shell writes results.</summary>
internal enum OutputFormat
{
    /// <summary>For people, and for scripts written for zkCli.</summary>
    Text,

    /// <summary>One JSON value for each command.</summary>
    Json,
}

/// <summary>
/// The options of all commands that connect to servers. At the prompt, a line inherits the options of the prompt, unless it has its own.
/// </summary>
internal sealed class ShellSettings
{
    private const string Sasl = "sasl";
    private readonly Option<string> _server = new("--server")
    {
        Description = "Servers to connect to, as host:port,host:port/chroot.",
        DefaultValueFactory = _ => Environment.GetEnvironmentVariable("QUOLL_SERVER") ?? "127.0.0.1:2181",
        HelpName = "list",
    };

    private readonly Option<TimeSpan?> _timeout =
        ShellCommands.Time("--timeout",
            "Request timeout and session timeout. Default: 10s, but 2s for health and an endless top.");

    private readonly Option<string[]> _auth = new("--auth")
    {
        Description = "Identity as digest:user:password, sasl:user:password, kerberos or scheme:secret. Can be used several times.",
        AllowMultipleArgumentsPerToken = false,
        HelpName = "identity",
    };

    private readonly Option<string?> _configuration = new("--client-configuration")
    {
        Description = "File with TLS and SASL settings, as for zkCli.sh.",
        DefaultValueFactory = _ => Environment.GetEnvironmentVariable("QUOLL_CLIENT_CONFIGURATION"),
        HelpName = "file",
    };

    private readonly Option<OutputFormat> _format = new("--output", "-o")
    {
        Description = "Format of the results.",
        DefaultValueFactory = _ => OutputFormat.Text,
        HelpName = "json|text",
    };

    private readonly Option<ByteFormat> _bytes = new("--bytes")
    {
        Description = "Format of znode data in input and output.",
        DefaultValueFactory = _ => ByteFormat.Text,
        HelpName = "text|hex|base64",
    };

    private readonly Option<bool> _yes = new("--yes", "-y")
    {
        Description = "Do not ask for confirmation.",
        Arity = ArgumentArity.Zero,
    };

    private readonly Option[] _all;
    private readonly ConcurrentDictionary<string, bool> _warned = new();

    public ShellSettings()
    {
        // Complete the values in lower case, as in the documentation.
        foreach (var option in new Option[] { _format, _bytes })
        {
            option.CompletionSources.Clear();
            option.CompletionSources.Add(option.HelpName!.Split('|'));
        }

        _all = [_server, _timeout, _auth, _configuration, _format, _bytes, _yes];
        foreach (var option in _all)
            option.Recursive = true;
    }

    /// <summary>The command line that started the prompt; null for a single command.</summary>
    public ParseResult? Start { get; set; }

    /// <summary>Null unless <c>zkCli.sh</c> has started the program.</summary>
    public ZkCliMode? ZkCli { get; init; }

    /// <summary>Receives each warning about the settings of the connection once.</summary>
    public Action<string>? Warn { get; init; }

    /// <summary>The servers of the last <c>connect</c> at the prompt; null for those of the command line.</summary>
    public string? Server { get; set; }

    /// <summary>The server to use if neither the command line nor the environment names one.</summary>
    public string? DefaultServer { get; set; }

    /// <summary>The client configuration to use if neither the command line nor the environment names one.</summary>
    public string? DefaultConfiguration { get; set; }

    public string? ConfigurationFile(ParseResult parsed) => Get(parsed, _configuration) ?? DefaultConfiguration;

    /// <summary>Adds the options to a command and its subcommands.</summary>
    public void AddTo(Command command)
    {
        foreach (var option in _all)
            command.Options.Add(option);
    }

    /// <summary>Adds the options that are useful without a server.</summary>
    public void AddOutputTo(Command command) => command.Options.Add(_format);

    public OutputFormat Format(ParseResult parsed) => Get(parsed, _format);

    public ByteFormat Bytes(ParseResult parsed) => Get(parsed, _bytes);

    public bool Yes(ParseResult parsed) => Get(parsed, _yes);

    /// <summary>The line has its own options for the connection.</summary>
    public bool IsConnectionGiven(ParseResult parsed) =>
        new Option[] { _server, _timeout, _auth, _configuration }.Any(option => IsGiven(parsed, option));

    /// <summary>The value of <c>--timeout</c>; null without that option.</summary>
    public TimeSpan? GivenTimeout(ParseResult parsed) => Get(parsed, _timeout);

    /// <summary>The line has its own --server.</summary>
    public bool IsServerGiven(ParseResult parsed) => IsGiven(parsed, _server);

    /// <summary>False if the command would use the server on this machine without being told to.</summary>
    public bool NamesServer(ParseResult parsed) => IsGiven(parsed, _server) || IsGiven(Start ?? parsed, _server)
        || (Server ?? Environment.GetEnvironmentVariable("QUOLL_SERVER")) is not null;

    /// <summary>The given connection options, for a suggested command. <c>--auth</c> is secret, and left out.</summary>
    public string RepeatConnection(ParseResult parsed)
    {
        var server = IsGiven(parsed, _server) ? Given(_server) : Server ?? Given(_server);
        return Text(_server, server) + Text(_configuration, Given(_configuration));

        T? Given<T>(Option<T> option) =>
            IsGiven(parsed, option) || IsGiven(Start ?? parsed, option) ? Get(parsed, option) : default;

        static string Text(Option option, string? value) =>
            value is null ? "" : $" {option.Name} {ShellQuote.Quote(value)}";
    }

    /// <summary>The commands that use no HTTPS after they have read the client's configuration.</summary>
    public IReadOnlyList<Command> WithoutHttps { get; set; } = [];

    /// <summary>Returns the options of the client.</summary>
    /// <exception cref="UsageException">An option is invalid.</exception>
    public ZooKeeperClientOptions Client(ParseResult parsed)
    {
        var timeout = Get(parsed, _timeout) ?? TimeSpan.FromSeconds(10);
        if (timeout <= TimeSpan.Zero)
            throw new UsageException("--timeout must be more than 0.");
        Credential[] identities = [.. (Get(parsed, _auth) ?? []).Select(ToCredential)];
        if (Array.Exists(identities, identity => identity.IsEmptyDigest))
            throw new UsageException("--auth digest: expected digest:user:password, with a password.");
        var logins = identities.Count(identity => identity.Scheme == Sasl);
        if (logins > 1)
            throw new UsageException("--auth sasl: a client can log in as one user only.");
        var flags = Environment.GetEnvironmentVariable("QUOLL_CLIENT_FLAGS");
        var callsOnlyServers = Start is null
            && parsed.RootCommandResult.Children.OfType<CommandResult>().Any(top => WithoutHttps.Contains(top.Command));
        var configuration = ClientConfiguration.Read(ConfigurationFile(parsed), flags, WarnOnce, callsOnlyServers);
        var server = Server ?? (Environment.GetEnvironmentVariable("QUOLL_SERVER") is null ? DefaultServer : null);
        KerberosConfiguration.Use(configuration.KerberosFile);
        var options = new ZooKeeperClientOptions
        {
            ConnectionString = IsGiven(parsed, _server) || server is null ? Get(parsed, _server)! : server,
            SessionTimeout = timeout,
            RequestTimeout = timeout,
            AllowReadOnly = ZkCli is { AllowsReadOnly: true },
            Tls = configuration.Tls,
            DefaultAcl = ZkCli is null ? null : AclEntry.Open,
            Credentials = logins == 0 && configuration.Login is { } login ? [login, .. identities] : identities,
        };
        try
        {
            if (options.ParseServers().Warning is { } warning)
                WarnOnce(warning);
        }
        catch (ArgumentException e)
        {
            throw new UsageException($"--server {options.ConnectionString}: {e.Message}");
        }

        return options;
    }

    private void WarnOnce(string warning)
    {
        if (_warned.TryAdd(warning, true))
            Warn?.Invoke($"Warning: {warning}");
    }

    private static bool IsGiven(ParseResult parsed, Option option) => parsed.GetResult(option) is { Implicit: false };

    private T? Get<T>(ParseResult parsed, Option<T> option) => (IsGiven(parsed, option) ? parsed : Start ?? parsed).GetValue(option);

    private static Credential ToCredential(string identity)
    {
        if (InheritedState.HasLostBytes(identity))
            throw new UsageException("--auth is not UTF-8, so other passwords would match. Set the terminal to UTF-8.");
        if (identity == "kerberos")
            return Credential.ByKerberos();
        var colon = identity.IndexOf(':', StringComparison.Ordinal);
        if (identity.StartsWith("sasl:", StringComparison.Ordinal) && identity.IndexOf(':', colon + 1) <= colon + 1)
            throw new UsageException("--auth sasl: expected sasl:user:password.");
        return colon > 0
            ? new Credential(identity[..colon], Encoding.UTF8.GetBytes(identity[(colon + 1)..]))
            : throw new UsageException("--auth: expected scheme:secret.");
    }
}
