using System.Net;
using System.Text;
using System.Text.RegularExpressions;
using Quoll.Cli;
using Quoll.Client;
using Quoll.Interop.Clients;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Security;

/// <summary>Three servers on the files of <c>quoll init</c>, with only their paths and ports changed.</summary>
internal sealed class InitEnsemble : IAsyncDisposable
{
    /// <summary>A setting for tests that an election, or a handover that takes a second, would disturb.</summary>
    public static readonly string Patient = $"leaderTimeout={Timeouts.PatientLeaderTimeout}";

    private readonly TempDirectory _home = new();

    /// <param name="program">See <see cref="ServerPlace.Program"/>.</param>
    public InitEnsemble(string[]? program = null)
    {
        var port = LoopbackPorts.Free();
        Servers =
        [
            .. Enumerable.Range(1, 3).Select(id => new ServerPlace(IPAddress.Parse($"127.0.7.{id}")) { Port = port })
                .Select(place => ServerProcess.Create(ServerKind.Quoll, place with { Program = program })),
        ];
    }

    public ServerProcess[] Servers { get; }

    public int ConsolePort { get; } = LoopbackPorts.Free();

    public string Addresses => string.Join(',', Servers.Select(server => server.Address));

    public string FolderOf(string client) => _home.File($"prod/clients/{client}");

    public string FolderOf(ServerProcess server) => _home.File($"prod/servers/{server.Place.Address}");

    public async Task StartAsync(string application, params string[] settings)
    {
        var hosts = string.Join(',', Servers.Select(server => server.Place.Address));
        var steps = await RunAsync($"quoll init prod --servers {hosts} --clients {application}");
        var ports = Servers.ToDictionary(server => server, _ => $"{LoopbackPorts.Free()}:{LoopbackPorts.Free()}");
        foreach (var server in Servers)
        {
            var text = new StringBuilder(await File.ReadAllTextAsync($"{FolderOf(server)}/zoo.cfg"))
                .Replace("=8080", $"={ConsolePort}").Replace("=7000", "=0\nmetricsProvider.httpHost=127.0.0.1")
                .Replace("=2281", $"={server.Port}\nsecureClientPortAddress={server.Place.Address}")
                .Replace("0.0.0.0", $"{server.Place.Address}")
                .Replace("/etc/quoll", FolderOf(server)).Replace("/var/lib/quoll", server.DataDirectory);
            foreach (var (each, own) in ports)
                text.Replace($"{each.Place.Address}:2888:3888", $"{each.Place.Address}:{own}");
            await File.WriteAllTextAsync(server.ConfigFile, text.AppendJoin('\n', [.. settings, ""]).ToString());
            File.Copy(server.ConfigFile, $"{FolderOf(server)}/zoo.cfg", overwrite: true);
            File.Copy($"{FolderOf(server)}/myid", $"{server.DataDirectory}/myid");
            await File.WriteAllTextAsync($"{server.DataDirectory}/initialize", "");
            server.Begin();
        }

        await LeaderAsync();
        await Task.WhenAll(Servers.Select(server => server.UntilPortsAreOpenAsync()));
        await FollowAsync(steps);
    }

    /// <summary>Runs the <c>quoll</c> commands that init has printed.</summary>
    public Task FollowAsync(string steps)
    {
        var commands = string.Join('\n', Regex.Matches(steps, "(?m)^  (export|quoll) .*"))
            .Replace("quoll doctor", $"quoll doctor {PatientQuestions.Option}", StringComparison.Ordinal);
        return RunAsync(Regex.Replace(commands, "QUOLL_SERVER=.*", $"QUOLL_SERVER={Addresses}"));
    }

    /// <summary>Runs a shell script that must succeed, and returns its output.</summary>
    public async Task<string> RunAsync(string script)
    {
        var programs = Path.GetDirectoryName(ServerCommand.QuollProgram)!;
        using var shell =
            ClientProgram.Start("/bin/sh", "-exc", $"PATH=$0:$PATH; cd $1\n{script}", programs, _home.Path);
        return string.Join('\n', await shell.FinishAsync());
    }

    /// <summary>Runs a script with a client's certificate and all servers. The output includes errors.</summary>
    public Task<string> RunAsAsync(string client, string script) => RunAsync(
        $"export QUOLL_SERVER={Addresses} QUOLL_CLIENT_CONFIGURATION={FolderOf(client)}/client.cfg\n"
        + $"set +x; exec 2>&1\n{script}");

    public ZooKeeperClientOptions OptionsOf(string client) =>
        new() { ConnectionString = Addresses, Tls = ClientConfiguration.Read($"{FolderOf(client)}/client.cfg").Tls };

    public async Task<string?> ModeAsync(ServerProcess server) =>
        (await PatientQuestions.AskAsync(server.Address, OptionsOf("admin").Tls)).Mode;

    /// <summary>Waits until all running servers serve.</summary>
    public Task<ServerProcess> LeaderAsync() => Deadline.PollAsync(TimeSpan.FromMinutes(1), "a leader", async () =>
    {
        var running = Array.FindAll(Servers, server => server.Runs);
        var modes = await Task.WhenAll(running.Select(ModeAsync));
        return modes.Where(mode => mode != "follower").ToArray() is ["leader"]
            ? running[Array.IndexOf(modes, "leader")]
            : null;
    }, () => string.Join('\n', Servers.Select(server => server.Output)));

    public async ValueTask DisposeAsync()
    {
        foreach (var server in Servers)
            await server.DisposeAsync();
        _home.Dispose();
    }
}
