using System.CommandLine;
using System.Text.Json.Nodes;
using Quoll.Client;
using Quoll.Recipes.Discovery;
using Quoll.Recipes.Requests;
using static Quoll.Cli.WorkerText;

namespace Quoll.Cli;

/// <summary><c>services</c>: lists the instances of services. Exits with 1 if none of a named one serves.</summary>
internal static class ServicesCommand
{
    private static readonly string[] Heads = ["service", "state", "address", "session", "registered"];

    public static Command Create(ShellContext shell)
    {
        const string Help = "List the registered instances of services. Exits with 1 if none of a named one serves.\n"
            + "quoll services\nquoll services orders";
        var name = new Argument<string?>("name") { Description = "A service.", Arity = ArgumentArity.ZeroOrOne };
        var below = new Option<string>("--path")
        {
            Description = "The parent of the services' znodes.",
            DefaultValueFactory = _ => "/services",
        };
        return shell.Define("services", Help, async invocation =>
        {
            var (wanted, path) = (invocation.Get(name), invocation.Get(below)!);
            if (wanted is "" || wanted?.Contains('/', StringComparison.Ordinal) == true)
                throw new UsageException("Give the name of a service, such as orders. --path takes its parent.");
            var client = await invocation.ConnectAsync();
            await client.SyncAsync(path, invocation.Stop);
            var reads = new ClientReads(client, invocation.Stop);
            var names = wanted is null ? await reads.ListAsync(path) : [await SpellAsync(reads, path, wanted)];
            var services = await ReadAsync(invocation, reads, path, names);
            if (services.Count > 0 || invocation.Format == OutputFormat.Json)
                invocation.Show(() => ToText(services), () => ToJson(services));
            var shown = wanted is null ? path : ZnodePaths.Join(path, names[0]);
            if (wanted is not null && services is [var only])
                Alert(invocation, shown, only.Status.Reasons);
            if (names is [] || (wanted is not null && services is [{ Status.Instances: [] }]))
                await ExplainAbsenceAsync(invocation, reads, shown, isNamed: wanted is not null);
        }, name, below);
    }

    private static async Task ExplainAbsenceAsync(Invocation invocation, ClientReads reads, string path, bool isNamed)
    {
        var suspects = isNamed ? "the name, the chroot and --path" : "the chroot and --path";
        if (await reads.StatAsync(path) is null)
            invocation.Console.Note($"{path} does not exist. Check {suspects}.");
        else if (!isNamed)
            invocation.Console.Note($"Found no service below {path}.");
    }

    // As with callers, case does not matter, and lower case wins. An exact name comes first, so that each can be named.
    private static async Task<string> SpellAsync(ClientReads reads, string path, string name)
    {
        try
        {
            var names = await reads.ListAsync(path);
            var others = names.Where(each => each.Equals(name, StringComparison.OrdinalIgnoreCase));
            return names.Contains(name) ? name : others.Max(StringComparer.Ordinal) ?? name;
        }
        catch (NoAuthException)
        {
            // A user may be allowed to read only some services.
            return name;
        }
    }

    private static async Task<List<Service>> ReadAsync(
        Invocation invocation, ClientReads reads, string path, string[] names)
    {
        var services = new List<Service>();
        foreach (var name in names.Order(StringComparer.Ordinal))
        {
            try
            {
                services.Add(new(name, await ServiceStatus.ReadAsync(reads, ZnodePaths.Join(path, name))));
            }
            catch (NoAuthException)
            {
                Alert(invocation, ZnodePaths.Join(path, name), [("", "You may not read the instances.")]);
            }
        }

        return services;
    }

    private static string ToText(List<Service> services) => Table(Heads, [.. services.SelectMany(ToRows)]);

    private static IEnumerable<string[]> ToRows(Service service) => service.Status.Instances
        .Select(each => new[] { Cell(service.Name), each.State, Cell(each.Address), Cell(each.Session), Since(each) })
        .DefaultIfEmpty([Cell(service.Name), "-", "-", "-", "-"]);

    private static string Since(ListedInstance listed) =>
        listed.Instance.RegisteredAt > DateTimeOffset.UnixEpoch ? Cell(listed.Instance.RegisteredAt) : "-";

    private static JsonObject ToJson(List<Service> services) => new()
    {
        ["services"] = JsonAnswer.Array(services, service => new JsonObject
        {
            ["name"] = service.Name,
            ["alerts"] = JsonAnswer.Array(service.Status.Reasons.Select(reason => reason.Name)),
            ["instances"] = JsonAnswer.Array(service.Status.Instances, listed => new JsonObject
            {
                ["id"] = listed.Instance.Id,
                ["state"] = listed.State,
                ["address"] = listed.Instance.Address,
                ["port"] = listed.Instance.Port,
                ["sslPort"] = listed.Instance.SslPort,
                ["session"] = listed.Session,
            }),
        }),
    };

    private sealed record Service(string Name, ServiceStatus Status);
}
