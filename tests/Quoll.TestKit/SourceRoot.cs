namespace Quoll.TestKit;

/// <summary>The root of the repository that this test assembly was built from.</summary>
internal static class SourceRoot
{
    public static string Directory { get; } = Find();

    private static string Find()
    {
        var directory = new DirectoryInfo(AppContext.BaseDirectory);
        while (!File.Exists(Path.Combine(directory.FullName, "Quoll.slnx")))
        {
            directory = directory.Parent ?? throw new InvalidOperationException(
                $"Quoll.slnx is not above {AppContext.BaseDirectory}: the tests need their sources");
        }

        return directory.FullName;
    }
}
