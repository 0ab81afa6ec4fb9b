namespace Quoll.Cli;

/// <summary>Finds the configuration file of this machine's server, for commands that are given none.</summary>
internal static class LocalConfigFile
{
    public const string Packaged = "/etc/quoll/zoo.cfg";

    // The image sets ZOOCFGDIR to /conf. Its entry points write the file elsewhere for Bitnami's layout, or if the root
    // is read-only. zkEnv.sh searches in the same order.
    private static readonly string[] InImage =
        ["/conf/zoo.cfg", "/opt/bitnami/zookeeper/conf/zoo.cfg", "/dev/shm/quoll-conf/zoo.cfg"];

    /// <summary>The file in <c>ZOOCFGDIR</c>, or the package's if that is not set. It may not exist.</summary>
    public static string Find() => Environment.GetEnvironmentVariable("ZOOCFGDIR") switch
    {
        null or "" => Packaged,
        "/conf" => Array.Find(InImage, File.Exists) ?? InImage[0],
        var folder => Path.Combine(folder, "zoo.cfg"),
    };
}
