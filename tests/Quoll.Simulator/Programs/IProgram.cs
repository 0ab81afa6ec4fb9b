namespace Quoll.Simulator.Programs;

/// <summary>A program that several processes run at the same time with the client and its recipes, and its checks.</summary>
internal interface IProgram
{
    /// <summary>True if its processes meet each <see cref="WriteFault"/>. A crashed process starts again.</summary>
    bool MeetsWriteFaults => false;

    /// <summary>
    /// The milliseconds between the stop and <see cref="Verify"/>. That is longer than any session lives without its
    /// process, so that only the current sessions are left.
    /// </summary>
    int LastWait => 15_000;

    /// <summary>Runs the program in one process until it is stopped. An exception is a violation, unless it is this cancellation.</summary>
    Task RunAsync(SimProcess process, CancellationToken stop);

    /// <summary>Called again and again during the run. Complains if something is wrong at that moment.</summary>
    void Look()
    {
    }

    /// <summary>The last fault is over.</summary>
    void OnQuiet()
    {
    }

    /// <summary>
    /// Returns the conditions that must hold now that there are no more faults, and do not yet. Called again and again, until all hold or
    /// the run gives up.
    /// </summary>
    IEnumerable<string> Unsettled() => [];

    /// <summary>All processes have stopped, and still have their sessions. Complains if something is wrong.</summary>
    void Verify(FinalTree tree);
}
