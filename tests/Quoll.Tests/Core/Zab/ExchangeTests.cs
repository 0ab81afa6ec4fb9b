using System.Globalization;
using Quoll.Core;

namespace Quoll.Tests.Core.Zab;

/// <summary>
/// Exchanges between servers as text. Each file in <c>Exchanges</c> begins with a sentence. A line with <c>&gt;</c> is a command, and the
/// lines after it are what the servers did, unless it begins with <c>hide</c>.
/// To accept a change, run these tests with <c>QUOLL_ACCEPT_EXCHANGES=1</c> and commit the files.
/// </summary>
public sealed class ExchangeTests
{
    private const string Folder = "tests/Quoll.Tests/Core/Zab/Exchanges";

    public static TheoryData<string> Files =>
        [.. Directory.EnumerateFiles(Repository.FullPath(Folder), "*.txt").Select(path => Path.GetFileName(path)).Order()];

    [Theory]
    [MemberData(nameof(Files))]
    public void Servers_exchange_what_the_file_says(string file)
    {
        var path = Path.Combine(Repository.FullPath(Folder), file);
        var expected = File.ReadAllLines(path);

        var actual = Run(expected).ToArray();

        if (Environment.GetEnvironmentVariable("QUOLL_ACCEPT_EXCHANGES") == "1")
            File.WriteAllLines(path, actual);
        else
            Assert.Equal(expected, actual);
    }

    private static IEnumerable<string> Run(string[] script)
    {
        var trace = new ExchangeTrace();
        SteppedEnsemble? ensemble = null;
        foreach (var line in script.TakeWhile(line => !line.StartsWith('>')))
            yield return line;
        foreach (var line in script.Where(line => line.StartsWith('>')))
        {
            var words = line[1..].Split(' ', StringSplitOptions.RemoveEmptyEntries);
            var isHidden = words[0] == "hide";
            words = isHidden ? words[1..] : words;
            if (words[0] == "servers")
                ensemble = Start(words[1..], trace);
            else
                Do(ensemble!, words, trace);
            yield return line;
            foreach (var done in trace.Take().Where(_ => !isHidden))
                yield return done;
        }

        ensemble!.Dispose();
    }

    // Each server by its history: "-" for none, "lost" for a disk that was replaced, or transactions of an epoch, for example "2:1-5".
    private static SteppedEnsemble Start(string[] words, ExchangeTrace trace)
    {
        if (words is not ["with", "reconfig,", ..])
            return Start(words, options => options, trace);
        var listed = ServerLines.ConfigOf(words[4..Array.IndexOf(words, "are")]);
        var histories = words[(Array.IndexOf(words, "listed:") + 1)..];
        return Start(histories, options => options with { Ensemble = listed, ReconfigEnabled = true, SkipAcl = true }, trace);
    }

    private static SteppedEnsemble Start(string[] histories, Func<PeerOptions, PeerOptions> adjust, ExchangeTrace trace) => new(
        SteppedServer.Config(histories.Length), adjust, trace, [.. histories.Select(history =>
        {
            if (history == "lost")
                return DataDirectory.Lost;
            var numbers = history.Split(':', '-').Where(text => text.Length > 0).Select(Number).ToArray();
            return numbers is [var epoch, var from, var to]
                ? new DataDirectory().Log((int)epoch, (int)from, (int)to).Epochs(epoch, epoch)
                : new DataDirectory();
        })]);

    private static void Do(SteppedEnsemble ensemble, string[] words, ExchangeTrace trace)
    {
        switch (words)
        {
            case ["run", var milliseconds]:
                ensemble.Run((int)Number(milliseconds));
                break;
            case ["create", var server, var path]:
                ensemble.Ask(ensemble.Client(Number(server)), Ask.Create(path));
                break;
            case ["crash", .. var servers]:
                ensemble.Crash([.. servers.Select(Number)]);
                Array.ForEach(servers, trace.OnCrashed);
                break;
            case ["restart", var server, "with", .. var list]:
                ensemble.Restart(Number(server), ServerLines.ConfigOf(list));
                break;
            case ["reconfig", var server, var verb, var subject, .. var delivery]:
                var client = ensemble.Client(Number(server));
                trace.Take();
                client.Send(verb == "add"
                    ? Ask.Reconfig(joining: ServerLines.Line((int)Number(subject.TrimEnd(','))))
                    : Ask.Reconfig(leaving: subject));
                if (delivery is ["delivered", "only", "to", var receiver])
                    ensemble.DeliverProposals(Number(server), [Number(receiver)]);
                else
                    ensemble.Run(500);
                break;
            case ["start", var server]:
                ensemble.Start(Number(server));
                break;
            case ["stop", var server]:
                ensemble[Number(server)].Do(peer => peer.BeginStop());
                break;
            case ["freeze", var server]:
                ensemble.Freeze(Number(server));
                break;
            case ["cut", "off", var server]:
                ensemble.CutOff(Number(server));
                break;
            case ["heal"]:
                ensemble.Heal();
                break;
            case ["client", "connects", "to", var server]:
                trace.Client = ensemble.Client(Number(server));
                break;
            case ["client", "asks", var server, "to", "create", var path]:
                ensemble[Number(server)].Offer(trace.Client!, Ask.Create(path));
                break;
            case ["client", "asks", var server, "for", var path]:
                ensemble[Number(server)].Offer(trace.Client!, Ask.GetData(path));
                break;
            default:
                throw new InvalidDataException($"'{string.Join(' ', words)}' is no command");
        }
    }

    private static long Number(string text) => long.Parse(text, CultureInfo.InvariantCulture);
}
