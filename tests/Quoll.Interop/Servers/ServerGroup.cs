using System.Net;

namespace Quoll.Interop.Servers;

/// <summary>Owns the server processes of an ensemble, and starts each with the lines that a test chooses.</summary>
/// <param name="settingsOf">The further settings of the server on a host.</param>
/// <param name="environment">The environment variables of the servers that the group creates.</param>
internal class ServerGroup(
    Func<string, string[]>? settingsOf = null, IReadOnlyDictionary<string, string>? environment = null)
    : IAsyncDisposable
{
    /// <summary>The options of <c>quoll</c> that log in as the superuser.</summary>
    public static readonly string[] Super = ["--auth", $"digest:super:{ServerProcess.SuperPassword}"];

    private readonly List<(int Number, ServerProcess Server)> _owned = [];

    public string Output => string.Join('\n', _owned.Select(each => $"== server {each.Number}\n{each.Server.Output}"));

    /// <summary>One of the sets of <see cref="Timeouts"/>, for the servers that <c>Begin</c> starts.</summary>
    public string[] Timing { get; init; } = Timeouts.Patient;

    /// <summary>The machine that was last added with each number.</summary>
    protected Dictionary<int, Machine> Machines { get; } = [];

    public virtual ServerProcess this[int number] => Machines[number].Server;

    /// <summary>Creates a server on the next host of the loopback network, without starting it.</summary>
    public Machine Add(int number, ServerKind kind = ServerKind.Quoll)
    {
        var place = new ServerPlace(IPAddress.Parse($"127.0.8.{_owned.Count + 1}"));
        return Add(number, ServerProcess.Create(kind, place, environment));
    }

    /// <summary>Takes ownership of a server, and writes its <c>myid</c>. By default, its line has free ports.</summary>
    public Machine Add(int number, ServerProcess server, ServerLine? line = null)
    {
        _owned.Add((number, server));
        File.WriteAllText(Path.Combine(server.DataDirectory, "myid"), $"{number}");
        return Machines[number] = new Machine(server, line ?? ServerLine.WithFreePorts(number, server));
    }

    public ServerLine LineOf(int number) => Machines[number].Entry;

    /// <summary>Starts a server with the lines of these servers, and does not wait.</summary>
    public void Begin(Machine machine, params Machine[] list)
    {
        var settings = settingsOf?.Invoke(machine.Entry.Host) ?? [];
        machine.Server.Configure([.. Timing, .. settings, .. list.Select(each => each.Line)]);
        machine.Server.Begin();
    }

    /// <summary>Starts a server with the lines of all servers, and does not wait.</summary>
    public void Begin(int number) => Begin(Machines[number], [.. Machines.Values]);

    /// <summary>Starts a new ensemble of servers with the numbers from <paramref name="first"/> on.</summary>
    public async Task<Machine[]> StartAsync(int count, int first = 1, ServerKind kind = ServerKind.Quoll)
    {
        int[] numbers = [.. Enumerable.Range(first, count)];
        var list = Array.ConvertAll(numbers, number => Add(number, kind));
        foreach (var machine in list)
            Begin(machine, list);
        await UntilServingAsync(numbers);
        return list;
    }

    public virtual Task UntilServingAsync(params int[] numbers) =>
        Task.WhenAll(numbers.Select(number => this[number].UntilAnswersAsync()));

    /// <summary>Adds the output of the servers to the message of a failure.</summary>
    public async Task ExplainAsync(Func<Task> test)
    {
        try
        {
            await test();
        }
        catch (Exception e) when (e is not Xunit.Sdk.SkipException)
        {
            throw new InvalidOperationException($"{e.Message}\n{Output}", e);
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var (_, server) in _owned)
            await server.DisposeAsync();
    }
}
