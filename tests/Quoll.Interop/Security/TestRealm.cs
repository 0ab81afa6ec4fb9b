using System.Buffers.Binary;
using System.Diagnostics;
using Quoll.Interop.Clients;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Security;

/// <summary>A key server of Kerberos on loopback, with its own realm, and with files of keys and tickets.</summary>
public sealed class TestRealm : IAsyncLifetime
{
    public const string Name = "QUOLL.TEST";
    private static readonly string[] Principals =
    [
        "alice", "zookeeper/localhost", "zookeeper/elsewhere", "zkquorum/127.0.0.1", "zkquorum/10.1.2.3",
        "zkquorum/127.0.8.1", "zkquorum/127.0.8.2", "zkquorum/127.0.8.3", "zkquorum/localhost",
    ];

    private static readonly Prerequisites Tools = new("/usr/sbin/krb5kdc", "/usr/sbin/kadmin.local", "/usr/bin/kinit");

    private readonly TempDirectory _home = new();
    private readonly OutputTail _output = new();
    private Process? _server;

    /// <summary>The variables that every program needs which uses this realm.</summary>
    public Dictionary<string, string> Environment => new()
    {
        ["KRB5_CONFIG"] = File("krb5.conf"),
        ["KRB5_KDC_PROFILE"] = File("kdc.conf"),
        ["KRB5CCNAME"] = File("alice.ticket"),
        ["KRB5RCACHENAME"] = "dfl:",
        ["KRB5RCACHEDIR"] = _home.Path,
    };

    /// <summary>The flag that tells Java of this realm.</summary>
    public string JavaFlag => "-Djava.security.krb5.conf=" + File("krb5.conf");

    public string File(string name)
    {
        Tools.Require();
        return _home.File(name);
    }

    /// <summary>The file with the keys of a principal.</summary>
    public string KeysOf(string principal) => File(principal.Replace('/', '.') + ".keys");

    /// <summary>A module of a JAAS file that uses the keys of a principal.</summary>
    public string ModuleOf(string principal) =>
        $"""
        com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true keyTab="{KeysOf(principal)}" storeKey=true
        principal="{principal}@{Name}";
        """;

    /// <summary>Writes a file, and returns its path.</summary>
    public string Write(string name, string text)
    {
        System.IO.File.WriteAllText(File(name), text);
        return File(name);
    }

    public async ValueTask InitializeAsync()
    {
        if (!Tools.AreMet)
            return;
        var port = LoopbackPorts.Free();
        Write("krb5.conf", $$"""
            [libdefaults]
              default_realm = {{Name}}
              dns_lookup_kdc = false
              dns_canonicalize_hostname = false
              rdns = false
              udp_preference_limit = 1
            [realms]
              {{Name}} = {
                kdc = 127.0.0.1:{{port}}
              }
            """);
        Write("kdc.conf", $$"""
            [kdcdefaults]
              kdc_listen = 127.0.0.1:{{port}}
              kdc_tcp_listen = 127.0.0.1:{{port}}
            [realms]
              {{Name}} = {
                database_name = {{File("principals")}}
                key_stash_file = {{File("stash")}}
                acl_file = {{File("acl")}}
              }
            """);
        await RunAsync("/usr/sbin/kdb5_util", "create", "-s", "-P", "test", "-r", Name);
        foreach (var principal in Principals)
        {
            await RunAsync("/usr/sbin/kadmin.local", "addprinc", "-randkey", principal);
            await RunAsync("/usr/sbin/kadmin.local", "ktadd", "-k", KeysOf(principal), principal);
        }

        var command = Command("/usr/sbin/krb5kdc", "-n");
        _server = _output.Start(command);
        AppDomain.CurrentDomain.ProcessExit += OnProcessExit;
        await Deadline.UntilAsync(
            TimeSpan.FromSeconds(30), "the key server gives a ticket", async () => await TryAsync(
                "/usr/bin/kinit", "-k", "-t", KeysOf("alice"), "alice") == 0, _output.ToString);
    }

    /// <summary>Creates a principal whose file has keys that the key server has replaced since.</summary>
    public async Task AddWithOldKeysAsync(string principal)
    {
        await RunAsync("/usr/sbin/kadmin.local", "addprinc", "-randkey", principal);
        await RunAsync("/usr/sbin/kadmin.local", "ktadd", "-k", KeysOf(principal), principal);
        await RunAsync("/usr/sbin/kadmin.local", "cpw", "-randkey", principal);
    }

    /// <summary>Makes a cache with a ticket for the server, of a client whose clock is an hour ahead.</summary>
    public async Task<string> TicketOfTomorrowAsync()
    {
        var path = File("ahead.ticket");
        System.IO.File.Copy(File("alice.ticket"), path);
        await RunAsync("/usr/bin/kvno", "-c", path, "zookeeper/localhost");

        // The cache begins with the difference between the clocks of the client and of the key server, in seconds.
        var bytes = await System.IO.File.ReadAllBytesAsync(path);
        BinaryPrimitives.WriteInt32BigEndian(bytes.AsSpan(8), 3600);
        await System.IO.File.WriteAllBytesAsync(path, bytes);
        return path;
    }

    public ValueTask DisposeAsync()
    {
        AppDomain.CurrentDomain.ProcessExit -= OnProcessExit;
        OnProcessExit(null, EventArgs.Empty);
        _server?.Dispose();
        _home.Dispose();
        return ValueTask.CompletedTask;
    }

    private void OnProcessExit(object? sender, EventArgs e)
    {
        _server?.Kill();
        _server?.WaitForExit();
    }

    private async Task RunAsync(string program, params string[] arguments) =>
        Assert.True(await TryAsync(program, arguments) == 0, $"{program} {string.Join(' ', arguments)}\n{_output}");

    private async Task<int> TryAsync(string program, params string[] arguments)
    {
        using var run = ClientProgram.Start(Command(program, arguments));
        var code = await run.EndAsync();
        _output.Add(run.ToString());
        return code;
    }

    private ProcessStartInfo Command(string program, params string[] arguments)
    {
        var command = new ProcessStartInfo(program, arguments) { RedirectStandardError = true };
        foreach (var (name, value) in Environment)
            command.Environment[name] = value;
        return command;
    }
}
