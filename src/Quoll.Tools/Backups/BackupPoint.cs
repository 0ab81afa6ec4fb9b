using System.Globalization;
using Quoll.Protocol;

namespace Quoll.Tools.Backups;

/// <summary>A state to restore: the last one at a time, or up to a transaction. With neither, it is the newest.</summary>
internal readonly record struct BackupPoint(DateTimeOffset? Time, Zxid? Zxid)
{
    /// <summary>A time in this machine's zone, with its offset, in a form that <c>--at</c> reads.</summary>
    public static string TextOf(DateTimeOffset time) =>
        time.ToLocalTime().ToString("yyyy-MM-dd HH:mm:ss.fff zzz", CultureInfo.InvariantCulture);

    /// <summary>True if the state at this point has a transaction.</summary>
    public bool Includes(Zxid zxid, DateTimeOffset time) => !(Zxid < zxid) && !(Time < time);

    public override string ToString() => Zxid is { } zxid ? $"{zxid}" : Time is { } time ? TextOf(time) : "the newest state";
}
