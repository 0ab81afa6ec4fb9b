namespace Quoll.Interop.Servers;

/// <summary>
/// Programs and files that a test needs from the machine. Without one of them the test is skipped. <c>test.sh</c>
/// lists skipped tests with their reasons, and fails for them if <c>CI</c> is true.
/// </summary>
/// <param name="names">Absolute paths, and names of programs on the <c>PATH</c>.</param>
internal sealed class Prerequisites(params string[] names)
{
    public bool AreMet => names.All(Exists);

    /// <summary>Skips the test unless the machine has all of these.</summary>
    public static void Require(params string[] names) => new Prerequisites(names).Require();

    /// <summary>Skips the test unless it may create namespaces. In a container, even root often may not.</summary>
    public static void RequireNamespaces()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "namespaces need root");
        Require("unshare", "ip");
        var trial = CommandRun.Of("unshare", "--net", "--mount", "ip", "link", "set", "lo", "up");
        Assert.SkipWhen(trial.ExitCode != 0, $"namespaces need CAP_SYS_ADMIN and CAP_NET_ADMIN: {trial.Errors}");
    }

    /// <summary>The path of a Java library of Debian.</summary>
    public static string Jar(string name) => $"/usr/share/java/{name}.jar";

    /// <summary>The path of a Python package of Debian.</summary>
    public static string PythonPackage(string name) => $"/usr/lib/python3/dist-packages/{name}";

    /// <summary>Skips the test unless the machine has all of them.</summary>
    /// <remarks>A fixture cannot skip its tests. It asks <see cref="AreMet"/>, and its members call this.</remarks>
    public void Require()
    {
        if (Array.Find(names, name => !Exists(name)) is { } missing)
            Assert.Skip($"this machine lacks {missing}");
    }

    private static bool Exists(string name) => Path.IsPathRooted(name)
        ? Path.Exists(name)
        : (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':').Any(directory => File.Exists(Path.Combine(directory, name)));
}
