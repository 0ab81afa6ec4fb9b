using Quoll.Cli;

namespace Quoll.Tests.Cli;

public sealed class HistoryTests : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("quoll-history-");

    private string File => Path.Combine(_directory.FullName, "history");

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    public void The_history_is_saved_without_secrets()
    {
        var history = new LineHistory(File);
        history.Add("ls /");
        history.Add("addauth digest user:secret");
        history.Remember("get /");
        Assert.Equal("get /", history[2]);
        Assert.Equal([(0, "ls /")], new LineHistory(File).Last(10));
    }

    [Fact]
    public void The_last_1000_lines_are_kept_and_the_file_is_shortened()
    {
        var history = new LineHistory(File);
        for (var number = 0; number < 2500; number++)
            history.Add($"get /{number}");
        Assert.Equal((2500, null, "get /2499"), (history.Count, history[999], history[2499]));
        Assert.Equal([(2498, "get /2498"), (2499, "get /2499")], history.Last(2));
        Assert.Equal(2500, System.IO.File.ReadAllLines(File).Length);

        history = new LineHistory(File);
        Assert.Equal((1000, "get /1500", "get /2499"), (history.Count, history[0], history[999]));
        Assert.Equal(1000, System.IO.File.ReadAllLines(File).Length);
        if (!OperatingSystem.IsWindows())
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, System.IO.File.GetUnixFileMode(File));
    }

    [Fact]
    public void The_history_works_without_a_usable_file()
    {
        Directory.CreateDirectory(Path.Combine(File, "in the way"));
        var history = new LineHistory(File);
        history.Add("ls /");
        Assert.Equal([(0, "ls /")], history.Last(10));
    }
}
