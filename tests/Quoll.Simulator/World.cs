namespace Quoll.Simulator;

/// <summary>The conditions under which the servers of a simulation run.</summary>
internal enum World
{
    Plain,

    /// <summary>Servers may use options that are off by default.</summary>
    WithOptions,

    /// <summary>Lines have a bandwidth and a length, and steps take time.</summary>
    Slow,
}
