using System.Net;
using Quoll.Interop.Servers;
using Quoll.Interop.Shell;

namespace Quoll.Interop.Ensembles;

/// <summary>Servers that each have a host of their own on loopback, and a list of their own.</summary>
/// <param name="settingsOf">The further settings of the server on a host.</param>
/// <param name="environment">The environment variables of all servers.</param>
internal sealed class MachineSet(
    Func<string, string[]> settingsOf, IReadOnlyDictionary<string, string>? environment = null) : ServerGroup
{
    public static readonly string[] Super = ["--auth", $"digest:super:{ServerProcess.SuperPassword}"];
    private int _hosts;

    /// <summary>Creates a server on the next host, without starting it.</summary>
    public Machine Add(int number, ServerKind kind = ServerKind.Quoll)
    {
        var place = new ServerPlace(IPAddress.Parse($"127.0.8.{++_hosts}"));
        var server = Own(number, ServerProcess.Create(kind, place, environment));
        var ports = $"{LoopbackPorts.Free()}:{LoopbackPorts.Free()}";
        return new Machine(server, $"server.{number}={place.Address}:{ports}:participant;{server.Address}");
    }

    /// <summary>Starts a server with the lines of these servers.</summary>
    public void Begin(Machine machine, params Machine[] list)
    {
        machine.Server.Configure(
        [
            "initLimit=20", "syncLimit=10", .. settingsOf($"{machine.Server.Place.Address}"),
            .. list.Select(each => each.Line),
        ]);
        machine.Server.Begin();
    }

    /// <summary>Starts a new ensemble of servers with the numbers from <paramref name="first"/> on.</summary>
    public async Task<Machine[]> StartAsync(int count, int first = 1, ServerKind kind = ServerKind.Quoll)
    {
        Machine[] list = [.. Enumerable.Range(first, count).Select(number => Add(number, kind))];
        foreach (var machine in list)
            Begin(machine, list);
        foreach (var machine in list)
            await machine.Server.UntilAnswersAsync();
        return list;
    }
}

/// <summary>A server, and its line in an ensemble configuration.</summary>
internal sealed record Machine(ServerProcess Server, string Line)
{
    public QuollShell Shell => new(Server.Address);

    /// <summary>Checks that this server's list has exactly these servers, without groups and weights.</summary>
    public async Task AssertListAsync(params Machine[] list)
    {
        await Server.UntilAnswersAsync();
        var printed = await Shell.ScriptAsync("sync /", "config");
        Assert.Equal(list.Select(each => each.Line), printed.Where(line => line.Split('=')[0].Contains('.')));
    }
}
