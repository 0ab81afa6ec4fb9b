using Quoll.Protocol;

namespace Quoll.Core.Zab;

/// <summary>The zxids that no transaction has.</summary>
internal static class Zxids
{
    /// <summary>A server sends this as its last zxid if it does not know its history, or does not stand for election.</summary>
    public static Zxid Unknown => new(-1);

    extension(Zxid zxid)
    {
        public bool IsUnknown => zxid == Unknown;

        /// <summary>True for <c>E|0</c>, which stands for the history with which epoch E began.</summary>
        public bool IsEpochStart => zxid.Counter == 0;
    }
}
