using Quoll.Hosting;
using Quoll.Storage;

namespace Quoll.Tests.Storage;

/// <summary>A disk with a power failure before its n-th change: a new name, a new length, a write, or a sync.</summary>
internal static class CrashingDisk
{
    private const int Seeds = 6;

    /// <summary>
    /// Repeats an operation on copies of the disk, each time with the power failure one change later, until the operation completes. After
    /// each run, checks several of the states that the disk may be left in.
    /// </summary>
    public static void AtEach(MemoryDisk disk, Action<IDisk> what, Action<MemoryDisk> look)
    {
        for (var changes = 0; ; changes++)
        {
            for (var seed = 0; seed < Seeds; seed++)
            {
                var copy = disk.Copy();
                var done = Run(copy, changes, what);
                copy.Crash(seed);
                look(copy);
                if (done && seed == Seeds - 1)
                    return;
            }
        }
    }

    private static bool Run(MemoryDisk disk, int changesLeft, Action<IDisk> what)
    {
        try
        {
            what(new RecordingDisk(disk) { BeforeChange = Count });
            return true;
        }
        catch (PowerGoneException)
        {
            return false;
        }

        void Count()
        {
            if (changesLeft-- == 0)
                throw new PowerGoneException();
        }
    }

    private sealed class PowerGoneException() : IOException("the power is gone");
}
