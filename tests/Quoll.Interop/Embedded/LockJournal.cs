using System.Globalization;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Embedded;

/// <summary>The file in which applications record each time that they hold their common lock.</summary>
internal sealed class LockJournal : IDisposable
{
    private readonly TempDirectory _files = new();

    public bool HasOverlap => File.Exists($"{Name}.overlap");

    private string Name => _files.File("journal");

    public Task JoinAsync(ServerProcess application) => application.CallAsync($"/compete?journal={Name}");

    /// <summary>Waits until so many processes have held the lock again, and checks all holds so far.</summary>
    public async Task UntilHeldByAsync(int processes, Func<string> explain)
    {
        var before = Read().Count;
        await Deadline.UntilAsync(
            Application.Patience, $"{processes} processes hold the lock",
            () => Task.FromResult(HasOverlap || Read().Skip(before).DistinctBy(hold => hold[1]).Count() >= processes),
            explain);
        Assert.False(HasOverlap, $"two processes held the lock at once\n{explain()}");
        var tokens = Read().ConvertAll(hold => long.Parse(hold[0], CultureInfo.InvariantCulture));
        Assert.Equal(tokens.Distinct().Order(), tokens);
    }

    public void Dispose() => _files.Dispose();

    // .NET would lock the file for reading, and so look like a second holder.
    private List<string[]> Read() =>
        [.. CommandRun.Of("cat", Name).Output.Split('\n')[..^1].Select(line => line.Split(' '))];
}
