using System.Globalization;
using Quoll.Core.Quorum;

namespace Quoll.Simulator.Checks;

/// <summary>
/// A quorum has more than half of the weight in more than half of the groups. This class reads the text of a
/// configuration, so that it does not depend on the servers' own arithmetic.
/// </summary>
internal sealed class QuorumRule
{
    private readonly List<long[]> _groups = [];
    private readonly Dictionary<long, long> _weights = [];

    public QuorumRule(EnsembleConfig config)
    {
        foreach (var words in config.ToString().Split('\n').Select(line => line.Split('.', '=', ':')))
        {
            if (words is ["group", _, .. var members])
                _groups.Add([.. members.Select(Number)]);
            else if (words is ["weight", var id, var weight])
                _weights[Number(id)] = Number(weight);
        }

        if (_groups.Count == 0)
            _groups.Add([.. config.Voters]);
    }

    public bool IsMetBy(List<long> servers) =>
        2 * _groups.Count(group => 2 * WeightOf(group.Where(servers.Contains)) > WeightOf(group)) > _groups.Count;

    private static long Number(string text) => long.Parse(text, CultureInfo.InvariantCulture);

    private long WeightOf(IEnumerable<long> servers) => servers.Sum(id => _weights.GetValueOrDefault(id, 1));
}
