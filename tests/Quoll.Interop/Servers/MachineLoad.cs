namespace Quoll.Interop.Servers;

/// <summary>The warnings that measure the machine. They are true in any test while the machine is busy.</summary>
internal static class MachineLoad
{
    public static bool Causes(string code) => code is "slow-disk" or "slow-requests" or "lagging-learner";
}
