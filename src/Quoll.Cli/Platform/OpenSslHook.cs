using System.Runtime.InteropServices;
using System.Security.Cryptography;

namespace Quoll.Cli.Platform;

/// <summary>
/// Gives accepted connections two settings that .NET lacks, by OpenSSL's public callbacks. They free their buffers
/// between records, and cannot be resumed. .NET's own switch against resumption builds a context for each connection.
/// </summary>
internal static unsafe class OpenSslHook
{
    private const int ClassOfContexts = 1;   // CRYPTO_EX_INDEX_SSL_CTX
    private const int AddMode = 33, ReleaseBuffers = 0x10;   // SSL_CTRL_MODE, SSL_MODE_RELEASE_BUFFERS
    private const int SetCacheMode = 44, NoCache = 0;   // SSL_CTRL_SET_SESS_CACHE_MODE, SSL_SESS_CACHE_OFF
    private const int NoTicket = 0x4000;   // SSL_OP_NO_TICKET

    private static delegate* unmanaged<nint, int, nint, nint, nint> _control, _controlContext;
    private static delegate* unmanaged<nint, nint, nint> _addOptions, _setTickets;
    private static delegate* unmanaged<nint, nint> _contextOf;
    private static delegate* unmanaged<nint, delegate* unmanaged<nint, nint, nint, int>, nint, void> _onHello;

    /// <summary>Call this before the first handshake. It affects all TLS ports of the process.</summary>
    /// <returns>False if OpenSSL is not in use, or lacks a function. Nothing has changed then.</returns>
    public static bool TryInstall()
    {
        if (!OperatingSystem.IsLinux() || !Environment.Is64BitProcess)
            return false;

        // The library that .NET has loaded.
        var major = SafeEvpPKeyHandle.OpenSslVersion >> 28;
        if (!NativeLibrary.TryLoad(major == 1 ? "libssl.so.1.1" : $"libssl.so.{major}", out var library))
            return false;
        var isComplete = true;
        _control = (delegate* unmanaged<nint, int, nint, nint, nint>)Find("SSL_ctrl");
        _controlContext = (delegate* unmanaged<nint, int, nint, nint, nint>)Find("SSL_CTX_ctrl");
        _addOptions = (delegate* unmanaged<nint, nint, nint>)Find("SSL_set_options");
        _setTickets = (delegate* unmanaged<nint, nint, nint>)Find("SSL_set_num_tickets");
        _contextOf = (delegate* unmanaged<nint, nint>)Find("SSL_get_SSL_CTX");
        _onHello = (delegate* unmanaged<nint, delegate* unmanaged<nint, nint, nint, int>, nint, void>)
            Find("SSL_CTX_set_client_hello_cb");
        var register = (delegate* unmanaged<int, nint, nint, void*, nint, nint, int>)Find("CRYPTO_get_ex_new_index");
        delegate* unmanaged<nint, nint, nint, int, nint, nint, void> onNew = &OnNewContext;
        return isComplete && register(ClassOfContexts, 0, 0, onNew, 0, 0) >= 0;

        nint Find(string name)
        {
            isComplete &= NativeLibrary.TryGetExport(library, name, out var address);
            return address;
        }
    }

    [UnmanagedCallersOnly]
    private static void OnNewContext(nint context, nint value, nint data, int index, nint number, nint pointer) =>
        _onHello(context, &OnHello, 0);

    // OpenSSL calls this before it looks for a session to resume.
    [UnmanagedCallersOnly]
    private static int OnHello(nint connection, nint alert, nint argument)
    {
        _control(connection, AddMode, ReleaseBuffers, 0);
        _addOptions(connection, NoTicket);
        _setTickets(connection, 0);
        _controlContext(_contextOf(connection), SetCacheMode, NoCache, 0);
        return 1;
    }
}
