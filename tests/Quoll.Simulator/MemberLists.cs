namespace Quoll.Simulator;

/// <summary>Draws the configurations that an operator asks for with <c>reconfig</c>.</summary>
internal sealed class MemberLists(Simulation simulation)
{
    /// <summary>A server that lost its disk has no vote, so with fewer voters the others would be no quorum.</summary>
    private const int VotersForLostDisk = 3;

    /// <summary>Any servers in any roles. The others follow, and do not count.</summary>
    public string Next()
    {
        var ids = simulation.Config.Members.Keys;
        long[] needed = simulation.Traits.LosesDisk
            ? [.. ids.OrderBy(_ => simulation.Random.Next()).Take(VotersForLostDisk)]
            : [];
        var (lines, voters) = (new List<string>(), new List<long>());
        foreach (var id in ids)
        {
            var role = needed.Contains(id) ? "participant" : AnyRole();
            if (role is not null)
                lines.Add($"server.{id}=host{id}:{(simulation.Chance(0.1) ? 4888 : 2888)}:3888:{role};2181");
            if (role == "participant")
                voters.Add(id);
        }

        if (simulation.Traits.HasWeights && simulation.Chance(0.8))
            lines.AddRange(AnyGroupsAndWeights(voters));
        return string.Join(',', lines);
    }

    private string? AnyRole() => simulation.Random.Next(6) switch { 0 => "observer", 1 => null, _ => "participant" };

    private IEnumerable<string> AnyGroupsAndWeights(List<long> voters)
    {
        var groups = simulation.AnyOf([1, 1, 2, 3]);
        return voters.GroupBy(_ => simulation.Between(1, groups))
            .Select(group => $"group.{group.Key}={string.Join(':', group)}")
            .Concat(voters.Select(id => $"weight.{id}={simulation.AnyOf([1, 1, 2, 3])}"));
    }
}
