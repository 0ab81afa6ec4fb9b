namespace Quoll.Protocol.Platform;

/// <summary>Distinguishes a full disk, for which the server waits, from a failed one, which ends the server.</summary>
internal static class NoSpace
{
    /// <summary>ENOSPC of Linux and macOS.</summary>
    public const int Error = 28;

    /// <summary>Linux's EDQUOT: the user's quota is used up.</summary>
    public const int QuotaError = 122;

    private const int QuotaErrorOfMac = 69;
    private const int WindowsQuotaExceeded = unchecked((int)0x8007050F);
    private const int WindowsDiskFull = unchecked((int)0x80070070);
    private const int WindowsHandleDiskFull = unchecked((int)0x80070027);

    public static bool Is(IOException e) => e.HResult switch
    {
        Error or QuotaError => true,
        WindowsDiskFull or WindowsHandleDiskFull or WindowsQuotaExceeded => true,
        QuotaErrorOfMac => OperatingSystem.IsMacOS(),
        _ => false,
    };
}
