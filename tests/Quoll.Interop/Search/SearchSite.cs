using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Quoll.Interop.Ensembles;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Search;

/// <summary>The environment of all rounds: memory limits, certificates, and slow disks and links.</summary>
internal sealed class SearchSite : IAsyncDisposable
{
    public const int TickTime = 2_000;

    private readonly string _program;
    private readonly TempDirectory _home = new();
    private readonly RelaySet _relays = new();
    private readonly List<MemoryCgroup> _cgroups = [];
    private readonly X509Certificate2 _authority;

    public SearchSite(string program, long memory)
    {
        (_program, Memory) = (program, memory);
        var maker = new CertificateMaker(DateTimeOffset.UtcNow);
        _authority = maker.Authority("search");
        using var own = maker.Issue(_authority, "localhost");
        File.WriteAllText(_home.File("key.pem"), CertificateMaker.KeyPem(own) + CertificateMaker.Pem(own));
        File.WriteAllText(_home.File("trust.pem"), CertificateMaker.Pem(_authority));

        var source = Path.Combine(SourceRoot.Directory, "bench", "stalldisk.c");
        CommandRun.Of("gcc", "-shared", "-fPIC", "-o", _home.File("stalldisk.so"), source).Success();
        HowLimited = CreateCgroups();
    }

    public long Memory { get; }

    public string HowLimited { get; }

    public bool HasCgroups => _cgroups.Count == LoadPlan.Servers;

    public int[] SecurePorts { get; } = [LoopbackPorts.Free(), LoopbackPorts.Free(), LoopbackPorts.Free()];

    public int[] AdminPorts { get; } = [LoopbackPorts.Free(), LoopbackPorts.Free(), LoopbackPorts.Free()];

    public SslClientAuthenticationOptions TlsOptions => new()
    {
        TargetHost = "localhost",
        CertificateChainPolicy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            CustomTrustStore = { _authority },
            RevocationMode = X509RevocationMode.NoCheck,
        },
    };

    /// <summary>Starts three empty servers with the usual timeouts. Server 3 leads.</summary>
    public Task<EnsembleRun> StartAsync(LoadPlan plan) => EnsembleRun.StartAsync(
        new EnsemblePlan(ServerKind.Quoll, ServerKind.Quoll, ServerKind.Quoll)
        {
            Leader = LoadPlan.Servers,
            Timing = Timeouts.Shipped,
            Settings =
            [
                $"tickTime={TickTime}", "snapCount=100000", "preAllocSize=65536",
                "admin.enableServer=true", "admin.serverAddress=127.0.0.1",
            ],
            OwnSettings = number =>
            [
                $"admin.serverPort={AdminPorts[number - 1]}",
                .. plan.Kinds.Contains(LoadKind.Tls) ? TlsSettings(number - 1) : [],
            ],
            Places = number => ServerPlace.Loopback with { Program = CommandOf(number - 1, plan) },
            Relays = plan.LinkRate is null ? null : _relays,
        });

    public void SlowDown(LoadPlan plan)
    {
        _relays.BytesPerSecond = plan.LinkRate ?? int.MaxValue;
        _relays.Delay = TimeSpan.FromMilliseconds(plan.LinkMilliseconds);
        File.WriteAllText(_home.File("stall"), "");
    }

    /// <summary>Ends <see cref="SlowDown"/>, and returns the number of fsyncs that it has delayed.</summary>
    public long SpeedUp()
    {
        (_relays.BytesPerSecond, _relays.Delay) = (int.MaxValue, TimeSpan.Zero);
        var delayed = new FileInfo(_home.File("stall")).Length;
        File.Delete(_home.File("stall"));
        return delayed;
    }

    public async ValueTask DisposeAsync()
    {
        _cgroups.ForEach(cgroup => cgroup.Dispose());
        await _relays.DisposeAsync();
        _authority.Dispose();
        _home.Dispose();
    }

    private string CreateCgroups()
    {
        try
        {
            for (var number = 1; number <= LoadPlan.Servers; number++)
                _cgroups.Add(new MemoryCgroup($"quoll-search-{Environment.ProcessId}-{number}", Memory));
            return "in a cgroup";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return $"WITHOUT a cgroup, by a heap limit and a check of resident memory ({e.Message})";
        }
    }

    private string[] TlsSettings(int index) =>
    [
        $"secureClientPort={SecurePorts[index]}", "secureClientPortAddress=127.0.0.1", "ssl.clientAuth=none",
        $"ssl.keyStore.location={_home.File("key.pem")}", $"ssl.trustStore.location={_home.File("trust.pem")}",
    ];

    // In a cgroup, .NET gives the heap three quarters of the limit.
    private string[] CommandOf(int index, LoadPlan plan)
    {
        var limit = HasCgroups ? _cgroups[index].Prefix : ["env", $"DOTNET_GCHeapHardLimit={Memory / 4 * 3:x}"];
        string[] slowDisk =
        [
            "env", $"LD_PRELOAD={_home.File("stalldisk.so")}", $"QUOLL_STALL={_home.File("stall")}",
            $"QUOLL_STALL_MS={plan.SyncMilliseconds}",
        ];
        return [.. limit, .. plan.SlowDisks.Contains(index) ? slowDisk : [], _program];
    }
}
