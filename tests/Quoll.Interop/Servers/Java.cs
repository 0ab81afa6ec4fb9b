namespace Quoll.Interop.Servers;

/// <summary>The settings that the tests give to every Java process.</summary>
internal static class Java
{
    /// <summary>These processes live only for seconds, and do not repay the optimizing compiler.</summary>
    public static readonly string[] Flags = ["-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData"];
}
