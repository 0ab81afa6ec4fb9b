using Quoll.Tools.Survey;

namespace Quoll.Cli.Members;

/// <summary>
/// Follows the restart of one server, while all others must go on running. It sees the servers' answers, once a second.
/// </summary>
/// <param name="server">The server that the operator restarts, as host:port.</param>
internal sealed class RestartWatch(string server)
{
    /// <summary>Another server counts as stopped after this number of missing answers in a row.</summary>
    private const int MaxMissing = 5;

    private readonly Dictionary<string, int> _missing = [];

    /// <summary>The server has stopped. A late answer does not show that.</summary>
    public bool HasStopped { get; private set; }

    /// <summary>The server runs again, with what it was restarted for.</summary>
    public bool IsDone { get; private set; }

    /// <summary>Takes the next answers. Returns what is not as expected, or null.</summary>
    /// <param name="answers">The answers of all servers.</param>
    /// <param name="isNew">The restarted server has what it was restarted for; null if unknown.</param>
    public string? OnAnswers(IEnumerable<SurveyedServer> answers, bool? isNew)
    {
        foreach (var answer in answers)
        {
            if (answer.Name == server)
            {
                IsDone = answer.Serves && isNew == true;
                if (HasStopped && answer.Serves && isNew == false)
                    return $"{server} is back, but still with its old binary or configuration";
                HasStopped |= !answer.Runs;
                continue;
            }

            _missing[answer.Name] = answer.Answers ? 0 : _missing.GetValueOrDefault(answer.Name) + 1;
            if (_missing[answer.Name] >= MaxMissing)
                return $"another server, {answer.Name}, {(answer.Runs ? "does not answer" : "is down")}: {answer.Why}";
        }

        return null;
    }
}
