namespace Quoll.Interop.Servers;

/// <summary>What the Java processes of the tests have in common.</summary>
internal static class Java
{
    /// <summary>Flags for a process that lives only for seconds: the quick compiler alone translates only the hottest methods.</summary>
    public static readonly string[] Flags =
        ["-XX:+UseSerialGC", "-XX:-UsePerfData", "-XX:TieredStopAtLevel=1", "-XX:CompileThresholdScaling=2.5"];
}
