using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using Quoll.Client;
using Quoll.Interop.Servers;
using Quoll.Protocol;
using Quoll.Tools.StatusClient;

namespace Quoll.Interop.Security;

/// <summary>Revoked certificates on an ensemble from <c>quoll init</c>.</summary>
[Trait("server", "Quoll")]
public sealed class StolenKeyTests : IAsyncDisposable
{
    private const string List = "revoked-certificates";
    private readonly InitEnsemble _ensemble = new();

    private string Doctor => $"quoll doctor --server {_ensemble.Servers[0].Address} "
        + $"--client-configuration prod/clients/admin/client.cfg {PatientQuestions.Option}";

    public ValueTask DisposeAsync() => _ensemble.DisposeAsync();

    [Fact]
    [Keys("revokedCertificatesFile")]
    public async Task A_revoked_key_loses_its_connections_and_its_owner_keeps_the_session()
    {
        await _ensemble.StartAsync("app,other", InitEnsemble.Patient);
        await _ensemble.RunAsync("cp -r prod/clients/app prod/clients/stolen");
        var (server, stolen) = (_ensemble.Servers[0], _ensemble.OptionsOf("stolen"));
        var tls = stolen.Tls!;
        await using var owner = await ZooKeeperClient.ConnectAsync(
            stolen with { ConnectionString = server.Address, Tls = () => tls() });
        await using var other = await ZooKeeperClient.ConnectAsync(_ensemble.OptionsOf("other"));
        var (session, undisturbed) = (owner.Session, other.State);
        await owner.CreateAsync("/app/held", default, CreateMode.Ephemeral);
        await using var stream = await OpenAsync(server, _ensemble.ConsolePort, tls);
        var after = $"0x{(await owner.GetAsync("/app/held")).Stat.Czxid:x}";
        await stream.WriteAsync(Encoding.ASCII.GetBytes(
            $"GET /api/v1/changes?after={after}&below=/app HTTP/1.1\r\nHost: {server.Place.Address}\r\n\r\n"));
        using var feed = new StreamReader(stream);
        Assert.Equal("HTTP/1.1 200 OK", await feed.ReadLineAsync());

        await _ensemble.RunAsync("quoll init prod --revoke app");
        await Task.WhenAll(_ensemble.Servers.Select(each => ReloadAsync(each)));

        await Record.ExceptionAsync(feed.ReadToEndAsync).AsTask().WaitAsync(TimeSpan.FromSeconds(10));
        await server.UntilAsync("the owner is disconnected", () => owner.State.State == ConnectionState.Suspended);
        foreach (var each in _ensemble.Servers)
            Assert.Equal((false, true), (await AdmitsAsync(each, "stolen"), await AdmitsAsync(each, "app")));
        await _ensemble.RunAsync($"! {Curl("stolen")}; {Curl("app")}");
        tls = _ensemble.OptionsOf("app").Tls!;
        Assert.Equal(session!.Id, (await owner.GetAsync("/app/held")).Stat.EphemeralOwner);
        Assert.Equal(undisturbed, other.State);
        Assert.Contains("reject the same revoked certificates", await _ensemble.RunAsync(Doctor));

        string Curl(string client) => $"curl --silent --fail --cacert prod/ca.pem --output /dev/null "
            + $"--cert prod/clients/{client}/client.pem https://{server.Place.Address}:{_ensemble.ConsolePort}/";
    }

    [Fact]
    public async Task A_bad_list_never_admits_a_key_and_a_shorter_one_is_reported()
    {
        await _ensemble.StartAsync("app", InitEnsemble.Patient);
        await _ensemble.RunAsync("cp -r prod/clients/app prod/clients/stolen; quoll init prod --revoke app");
        var server = _ensemble.Servers[2];
        var (file, key) = ($"{_ensemble.FolderOf(server)}/{List}", $"{_ensemble.FolderOf(server)}/server.pem");

        // A corrupt certificate is reported, but does not block the revocation.
        var whole = await File.ReadAllTextAsync(key);
        await File.WriteAllTextAsync(key, whole[..^40]);
        Assert.Matches("warning: .*server.pem: .*corrupt", await ReloadAsync(server));
        Assert.Equal((false, true), (await AdmitsAsync(server, "stolen"), await AdmitsAsync(server, "app")));
        await File.WriteAllTextAsync(key, whole);
        await Task.WhenAll(_ensemble.Servers.Select(each => ReloadAsync(each)));

        await File.WriteAllTextAsync(file, "app");
        Assert.Contains($"{List}:1: expected", await ReloadAsync(server, "!"));
        Assert.False(await AdmitsAsync(server, "stolen"));
        await server.UntilSaidAsync("continues with its current list");
        Assert.Contains("missing or malformed", await _ensemble.RunAsync($"! {Doctor}"));

        await File.WriteAllTextAsync(file, "");
        Assert.Contains("accepted again", await ReloadAsync(server));
        await server.UntilSaidAsync("these certificates are accepted again");
        Assert.Contains("differ in their lists", await _ensemble.RunAsync($"! {Doctor}"));

        await server.StopAsync();
        File.Delete(file);
        server.Begin();
        Assert.Equal(2, await server.EndAsync());
    }

    private static async Task<SslStream> OpenAsync(
        ServerProcess server, int port, Func<SslClientAuthenticationOptions> tls)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(server.Place.Address, port);
        var (stream, options) = (new SslStream(new NetworkStream(socket, ownsSocket: true)), tls());
        options.TargetHost = $"{server.Place.Address}";
        await stream.AuthenticateAsClientAsync(options);
        return stream;
    }

    private Task<string> ReloadAsync(ServerProcess server, string negation = "") =>
        _ensemble.RunAsync($"{negation} quoll reload {server.ConfigFile} 2>&1");

    private async Task<bool> AdmitsAsync(ServerProcess server, string client)
    {
        var answer = await PatientQuestions.AskAsync(server.Address, _ensemble.OptionsOf(client).Tls);
        Assert.NotEqual(Contact.Late, answer.Contact);
        return answer.Serves;
    }
}
