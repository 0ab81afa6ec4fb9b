using Quoll.Interop.Recipes;

namespace Quoll.Interop.Samples;

public sealed class MembershipTests(RecipeServers servers)
{
    [Fact]
    [Trait("server", "Apache")]
    public async Task The_monitor_reports_members_that_join_leave_die_or_freeze()
    {
        var zookeeper = await servers.ServersAsync();
        using var monitor = SampleProgram.Start("Membership", zookeeper, "monitor");
        using var anna = SampleProgram.StartMortal("Membership", zookeeper, "member", "anna");
        await monitor.ExpectAsync($"anna has joined: idle, process {anna.Pid}");
        using var ben = SampleProgram.StartMortal("Membership", zookeeper, "member", "ben");
        await monitor.ExpectAsync("2 members: anna ben");
        anna.Send("at work");
        await monitor.ExpectAsync($"anna reports: at work, process {anna.Pid}");

        // A second member of the same name waits until the first is gone.
        using var heir = SampleProgram.Start("Membership", zookeeper, "member", "anna");
        await heir.ExpectAsync($"anna joins, process {heir.Pid}");
        anna.Kill();
        await heir.ExpectAsync("anna is a member");
        await monitor.ExpectAsync(line => line.EndsWith($"idle, process {heir.Pid}", StringComparison.Ordinal));

        ben.Suspend();
        await monitor.ExpectAsync("1 members: anna");
        ben.Resume();
        await monitor.ExpectAsync($"ben has joined: idle, process {ben.Pid}");

        await heir.FinishAsync();
        await monitor.ExpectAsync(line => line.StartsWith("anna has left; ", StringComparison.Ordinal));
        await ben.FinishAsync();
        await monitor.ExpectAsync("0 members: ");
        await monitor.FinishAsync();
    }

    [Fact]
    public async Task The_demonstration_runs_with_one_command()
    {
        using var sample = SampleProgram.Start("Membership");
        await sample.ExpectAsync("4 members: anna ben cleo dan");
        await sample.ExpectAsync(line => line.Contains(" reports: at work on task ", StringComparison.Ordinal));
        await sample.FinishAsync();
    }
}
