using Quoll.Interop.Clients;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Recipes;

/// <summary>Starts a program that uses Curator. Java compiles its source first.</summary>
internal static class CuratorProgram
{
    private static readonly string[] Jars =
    [
        "curator-x-discovery", "curator-recipes", "curator-framework", "curator-client", "zookeeper", "zookeeper-jute", "guava",
        "jackson-core", "jackson-databind", "jackson-annotations", "slf4j-api", "slf4j-nop", "netty-all", "snappy-java",
        "netty-resolver", "netty-codec", "netty-transport-native-unix-common",
    ];

    public static ClientProgram Start(string source, string connectionString, params string[] flags)
    {
        string[] jars = [.. Jars.Select(Prerequisites.Jar)];
        Prerequisites.Require(jars);
        return ClientProgram.Java(
            [.. flags, "-cp", string.Join(':', jars), ClientProgram.Source("java", source), connectionString]);
    }
}
