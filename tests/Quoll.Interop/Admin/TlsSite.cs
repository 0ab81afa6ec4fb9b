using System.Net;
using System.Net.Security;
using System.Text.Json;
using Quoll.Client;
using Quoll.Interop.Security;
using Quoll.Interop.Servers;
using Quoll.Interop.Shell;

namespace Quoll.Interop.Admin;

/// <summary>
/// Three servers that need certificates and have no plaintext port, as after <c>quoll init</c>, with the changes that a
/// test makes. Users look at the console of server 1.
/// </summary>
internal sealed class TlsSite : IAsyncDisposable
{
    public const string Secret = "the secret of all three servers";

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    private readonly TempDirectory _files = new();
    private readonly string[] _entries;

    public TlsSite(ServerKind third = ServerKind.Quoll)
    {
        var port = LoopbackPorts.Free();
        Servers =
        [
            .. Hosts.Select((host, index) => ServerProcess.Create(
                index == 2 ? third : ServerKind.Quoll, new ServerPlace(IPAddress.Parse(host)) { Port = port })),
        ];
        _entries = [.. Hosts.Select((host, index) => $"{host}:{LoopbackPorts.Free()}:{LoopbackPorts.Free()}")];
    }

    public static string[] Hosts { get; } = ["127.0.9.1", "127.0.9.2", "127.0.9.3"];

    public TestAuthority Authority { get; } = new();

    /// <summary>The file of the CAs that the users trust.</summary>
    public string Trust { get => field ?? Authority.Trust; set; }

    public ServerProcess[] Servers { get; }

    public int ConsolePort { get; } = LoopbackPorts.Free();

    public string EntryOf(int id) => $"server.{id}={_entries[id - 1]}";

    /// <summary>Returns the path of a new file with this text.</summary>
    public string FileWith(string text)
    {
        var path = _files.File($"{Guid.NewGuid()}");
        File.WriteAllText(path, text);
        return path;
    }

    /// <param name="changesOf">The lines that differ on the server with an id. A key alone removes its line.</param>
    public async Task StartAsync(Func<int, string[]>? changesOf = null)
    {
        foreach (var (index, server) in Servers.Index())
        {
            var lines = UsualLines(index + 1, server).Concat(changesOf?.Invoke(index + 1) ?? [])
                .GroupBy(line => line.Split('=')[0], (_, same) => same.Last()).Where(line => line.Contains('='));
            await File.WriteAllLinesAsync(server.ConfigFile, lines);
            await File.WriteAllTextAsync($"{server.DataDirectory}/myid", $"{index + 1}");
            server.Begin();
        }

        await UntilServingAsync();
    }

    /// <summary>Waits until all running servers serve, at whichever port, and have opened their other ports.</summary>
    public Task UntilServingAsync() => UntilAsync("a quorum", async () =>
    {
        var answers = await Task.WhenAll(Servers.Where(server => server.Runs).Select(async server =>
        {
            await server.UntilPortsAreOpenAsync();
            var hasTls = (await File.ReadAllTextAsync(server.ConfigFile)).Contains("secureClientPort=");
            return await PatientQuestions.AskAsync(server.Address, hasTls ? TlsOf("probe") : null);
        }));
        return answers.All(answer => answer.Serves);
    });

    /// <summary>Starts the servers, and makes server 1 the leader, so that its console knows who is in sync.</summary>
    public async Task StartUnderFirstAsync(Func<int, string[]> changesOf)
    {
        await StartAsync(changesOf);
        await new QuollShell(string.Join(',', Enumerable.Reverse(Servers).Select(server => server.Address)))
            .DoAsync("leader", "1", "--yes", "--client-configuration", ConfigurationOf("admin"));
        await UntilServingAsync();
    }

    /// <summary>Returns the path of a new file for the shell's <c>--client-configuration</c>.</summary>
    public string ConfigurationOf(string user) => FileWith(
        $"zookeeper.client.secure=true\nzookeeper.ssl.keyStore.location={KeyOf(user)}\n"
        + $"zookeeper.ssl.trustStore.location={Trust}\nzookeeper.ssl.trustStore.type=PEM\n");

    public Func<SslClientAuthenticationOptions> TlsOf(string user)
    {
        var options = Authority.Trusted(KeyOf(user));
        return () =>
        {
            var own = options();
            own.CertificateChainPolicy!.CustomTrustStore.ImportFromPemFile(Trust);
            return own;
        };
    }

    public string KeyOf(string user) => Authority.Issue($"CN={user}", []);

    public ValueTask<ZooKeeperClient> ConnectAsync(int id, string user) => ZooKeeperClient.ConnectAsync(
        new ZooKeeperClientOptions
        {
            ConnectionString = Servers[id - 1].Address,
            Tls = TlsOf(user),
            SessionTimeout = Timeouts.Session,
        });

    /// <summary>Asks the API of a server until its answer meets a condition.</summary>
    public async Task<JsonElement> UntilAsync(
        string topic, Func<JsonElement, bool> holds, string user = "admin", string? login = null, int at = 1)
    {
        using var web = new WebCaller(ConsolePort, Trust, KeyOf(user), Hosts[at - 1]);
        var text = "";
        await Deadline.UntilAsync(Patience, $"the expected {topic}", async () =>
        {
            (var status, text) = await web.AskAsync($"/api/v1/{topic}", login);
            return status == 200 && holds(JsonElement.Parse(text));
        }, () => $"{text}\n{Output}");
        return JsonElement.Parse(text);
    }

    public Task UntilAsync(string what, Func<Task<bool>> holds) =>
        Deadline.UntilAsync(Patience, what, holds, () => Output);

    public async ValueTask DisposeAsync()
    {
        foreach (var server in Servers)
            await server.DisposeAsync();
        Authority.Dispose();
        _files.Dispose();
    }

    private string Output => string.Join('\n', Servers.Select(server => server.Output));

    private string[] UsualLines(int id, ServerProcess server)
    {
        var (host, key) = (Hosts[id - 1], Authority.Issue($"CN=server{id}", [Hosts[id - 1]]));
        return
        [
            .. Timeouts.Patient, $"dataDir={server.DataDirectory}", EntryOf(1), EntryOf(2), EntryOf(3),
            $"secureClientPort={server.Port}", $"secureClientPortAddress={host}",
            "serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory",
            $"ssl.keyStore.location={key}", $"ssl.trustStore.location={Authority.Trust}",
            $"ssl.quorum.keyStore.location={key}", $"ssl.quorum.trustStore.location={Authority.Trust}",
            "X509AuthenticationProvider.superUser=CN=admin", $"sessionSecretFile={FileWith(Secret)}",
            $"admin.enableServer={(server.Kind == ServerKind.Quoll ? "true" : "false")}",
            $"admin.serverAddress={host}", $"admin.serverPort={ConsolePort}", "admin.needClientAuth=true",
        ];
    }
}
