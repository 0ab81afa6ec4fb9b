using System.Collections.Concurrent;
using System.Net.Security;
using System.Security.Cryptography;
using System.Text;
using Quoll.Client;
using Quoll.Core.Quorum;
using Quoll.Protocol.Records;
using Quoll.Tools.StatusClient;
using Quoll.Tools.Survey;

namespace Quoll.Cli;

/// <summary>
/// The entrance through which commands ask servers, with the user's identities and <c>--timeout</c>. It opens sessions
/// only if it must.
/// </summary>
internal sealed class ShellSurvey : IAsyncDisposable
{
    private readonly ConcurrentDictionary<string, Lazy<ZooKeeperClient>> _clients = new();
    private readonly long _pass = BitConverter.ToInt64(RandomNumberGenerator.GetBytes(sizeof(long)));
    private readonly ZooKeeperClientOptions _options;
    private readonly Invocation _invocation;
    private readonly CancellationToken _stop;

    /// <param name="invocation">The command.</param>
    /// <param name="isHurried">For a probe, which has a short limit of its own, and for a live view.</param>
    public ShellSurvey(Invocation invocation, bool isHurried = false)
    {
        var options = invocation.Shell.Settings.Client(invocation.Parsed);
        var limit = isHurried ? FourLetterWord.ShortLimit : FourLetterWord.UsualLimit;
        var words = new FourLetterWord(options.Tls) { Limit = limit }.Within(invocation.Timeout);
        _options = options with { RequestTimeout = words.Limit, Connect = words.Dialer.ConnectAsync };
        (_invocation, _stop) = (invocation, invocation.Stop);
        Questions = new ServerQuestions(words) { PassFor = PassForAsync, InSession = AskMemberAsync };
    }

    public ServerQuestions Questions { get; }

    /// <summary>The members as they were last read. They count while no named server reports them.</summary>
    public EnsembleConfig? Ensemble { get; set; }

    /// <summary>Why a session failed, by its server.</summary>
    public ConcurrentDictionary<string, string> Failures { get; } = new();

    public static FourLetterWord WordsOf(Invocation invocation, Func<SslClientAuthenticationOptions>? tls) =>
        new FourLetterWord(tls).Within(invocation.Timeout);

    /// <summary>Sends only <c>srvr</c> to these servers, and returns their answers in this order.</summary>
    public static Task<SurveyedServer[]> AskAsync(Invocation invocation, IEnumerable<string> servers) =>
        AskAsync(WordsOf(invocation, invocation.Tls), servers, invocation.Stop);

    /// <inheritdoc cref="AskAsync(Invocation, IEnumerable{string})"/>
    public static Task<SurveyedServer[]> AskAsync(
        FourLetterWord words, IEnumerable<string> servers, CancellationToken stop) =>
        Task.WhenAll(servers.Select(server => new ServerQuestions(words).AskStateAsync(server, stop)));

    /// <summary>Sends only <c>srvr</c> to one server.</summary>
    public static async Task<SurveyedServer> AskAsync(Invocation invocation, string server) =>
        (await AskAsync(invocation, [server]))[0];

    /// <summary>Surveys the ensemble of these servers; by default, of those in <c>--server</c>.</summary>
    public async Task<EnsembleState> RunAsync(IEnumerable<string>? addresses = null)
    {
        Failures.Clear();
        addresses ??= _invocation.Servers;
        var named = await Task.WhenAll(
            addresses.Select(async address => await Questions.AskAsync(address, _stop) with { IsNamed = true }));
        var best = named.OrderByDescending(
            server => (server.HasRole, server.Ensemble is not null, server.Answers)).First();
        Ensemble = (await Questions.IdentifyAsync(best)).Ensemble ?? Ensemble;
        if (Ensemble is null || best.Role == ServerRole.Standalone)
            return new EnsembleState(named);
        var route = new MemberRoute(
            new ClientAddresses(Ensemble, Questions.UsesTls, ClientAddresses.PortOf(best.Name)), Questions);
        var survey = new EnsembleSurvey(Ensemble, _ => route, Questions.IdentifyAsync);
        return await survey.CompleteAsync(named, _stop);
    }

    /// <inheritdoc cref="EnsembleState.Notes"/>
    public IEnumerable<string> NotesOn(EnsembleState state) => state.Notes.Concat(Failures.Values);

    /// <summary>The sessions that this survey has opened, as 0x….</summary>
    public string[] Sessions => [.. _clients.Values.Select(client => $"0x{client.Value.Session?.Id:x}")];

    /// <summary>The survey's session at a server, which ends with the survey.</summary>
    public ZooKeeperClient ClientAt(string server) =>
        _clients.GetOrAdd(server, _ => new(() => new(_options with { ConnectionString = server }))).Value;

    public async ValueTask DisposeAsync() =>
        await Task.WhenAll(_clients.Values.Select(client => client.Value.DisposeAsync().AsTask()));

    // The highest byte of a session's id is the lowest of its server's.
    private Task<MemberReport?> AskMemberAsync(string server) => TryAsync(server, async client =>
    {
        if (EnsembleConfig.Parse(Encoding.UTF8.GetString((await client.GetConfigAsync(_stop)).Data)) is not { } config)
            return null;
        var session = await client.GetSessionAsync(_stop);
        long[] ids = [.. config.Members.Keys.Where(id => (id & 0xff) == session.Id >>> 56)];
        return new MemberReport(ids is [var own] ? own : null, $"{config}", Secret: null, [], Revoked: null);
    });

    private async Task<string> PassForAsync(string server)
    {
        if (_options is { Credentials.Count: 0, Tls: null })
            return "";
        return await TryAsync(server, async client =>
        {
            await client.MaintainAsync(MaintenanceAction.SetPass, _pass, _stop);
            return $"session=0x{client.Session?.Id ?? 0:x}&pass=0x{_pass:x}";
        }) ?? "";
    }

    private async Task<T?> TryAsync<T>(string server, Func<ZooKeeperClient, Task<T?>> request)
        where T : class
    {
        var client = ClientAt(server);
        try
        {
            return Failures.ContainsKey(server) ? null : await request(client);
        }
        catch (ZooKeeperException e)
        {
            Failures[server] = $"Could not query {server}: {e.Message}";
            return null;
        }
    }
}
