using Quoll.Interop.Clients;
using Quoll.Interop.Servers;
using Quoll.Server.Config;
using Quoll.Server.Tls;

namespace Quoll.Interop.Tls;

/// <summary>Runs stores.sh once for all tests of a class.</summary>
public sealed class MadeStores : IAsyncLifetime
{
    public const string Password = "secret1";

    private static readonly Prerequisites Tools = new("openssl", "keytool");

    private readonly TempDirectory _directory = new();

    public async ValueTask InitializeAsync()
    {
        if (!Tools.AreMet)
            return;
        using var script = ClientProgram.Start("bash", Path.Combine(AppContext.BaseDirectory, "Tls", "stores.sh"), _directory.Path);
        await script.FinishAsync();
    }

    public ValueTask DisposeAsync()
    {
        _directory.Dispose();
        return ValueTask.CompletedTask;
    }

    public string File(string name)
    {
        Tools.Require();
        return _directory.File(name);
    }

    internal TlsMaterial LoadKey(string name, string password = Password) =>
        Load(new StoreSettings("ssl.") { KeyPath = File(name), KeyPassword = password });

    internal TlsMaterial LoadTrust(string name, string password = Password) =>
        Load(new StoreSettings("ssl.") { TrustPath = File(name), TrustPassword = password });

    private static TlsMaterial Load(StoreSettings settings) => new TlsStores(settings, TimeProvider.System).Current;
}
