using System.CommandLine;
using System.Globalization;
using Quoll.Core.Election;
using Quoll.Simulator;
using Quoll.Simulator.Mutants;
using Quoll.Simulator.Programs;

var seed = new Option<int>("--seed") { Description = "the first seed", DefaultValueFactory = _ => 1 };
var runs = new Option<int>("--runs") { Description = "how many seeds", DefaultValueFactory = _ => 1 };
var seconds = new Option<int>("--seconds") { Description = "simulated seconds of each run", DefaultValueFactory = _ => 60 };
var servers = new Option<int>("--servers") { Description = "voting servers", DefaultValueFactory = _ => 3 };
var observers = new Option<int>("--observers") { Description = "observers", DefaultValueFactory = _ => 0 };
var election = new Option<ElectionAlgorithm>("--election")
{
    Description = "how leaders are elected: fast, or basic, by datagrams",
    DefaultValueFactory = _ => ElectionAlgorithm.Fast,
};
var reconfig = new Option<bool>("--reconfig") { Description = "change the members in all runs whose other traits allow it" };
var hectic = new Option<bool>("--hectic") { Description = "shorten the pauses between faults, and between changes of the members" };
var trace = new Option<bool>("--trace") { Description = "print the trace" };
var brief = new Option<bool>("--brief") { Description = "print no trace, even of a run with complaints" };
var all = new Option<bool>("--all") { Description = "continue after a run with complaints" };
var root = new RootCommand("Runs whole ensembles of Quoll servers on a simulated network, disks and clock, driven by a seed.")
{
    seed, runs, seconds, servers, observers, election, reconfig, hectic, trace, brief, all,
};
root.SetAction(parsed =>
{
    var total = new RunTotals();
    var failed = 0;
    for (var i = 0; i < parsed.GetValue(runs); i++)
    {
        var number = parsed.GetValue(seed) + i;
        var scenario = new Scenario(
            number, parsed.GetValue(servers), parsed.GetValue(observers), parsed.GetValue(election), parsed.GetValue(reconfig),
            parsed.GetValue(hectic));
        var complaints = scenario.RunSafely(parsed.GetValue(seconds) * 1000);
        if ((complaints.Count > 0 && !parsed.GetValue(brief)) || parsed.GetValue(trace))
            Console.WriteLine(string.Join(Environment.NewLine, scenario.Trace));
        total.Add(scenario, parsed.GetValue(seconds));
        Console.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"seed {number}: {scenario.Operations} operations, {scenario.Answered} answered, {scenario.Faults.Values.Sum()} faults, "
            + $"{complaints.Count} complaints"));
        foreach (var complaint in complaints)
            Console.WriteLine(complaint);
        if (complaints.Count > 0 && ++failed > 0 && !parsed.GetValue(all))
            return 1;
    }

    if (parsed.GetValue(runs) > 1)
        Console.WriteLine(total);
    return failed > 0 ? 1 : 0;
});

var program = new Argument<string>("program") { Description = "one of: " + string.Join(", ", ProgramRun.Names) };
var programs = new Command("program", "Runs processes that use the client and its recipes, against an ensemble, and injects faults.")
{
    program, seed, runs, seconds, servers, trace, brief,
};
programs.SetAction(parsed =>
{
    for (var number = parsed.GetValue(seed); number < parsed.GetValue(seed) + parsed.GetValue(runs); number++)
    {
        var run = ProgramRun.Of(parsed.GetValue(program)!, number, parsed.GetValue(servers));
        var complaints = run.Run(parsed.GetValue(seconds) * 1000);
        if ((complaints.Count > 0 && !parsed.GetValue(brief)) || parsed.GetValue(trace))
            Console.WriteLine(string.Join(Environment.NewLine, run.Trace));
        Console.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"seed {number}: {run.Trace.Count} lines, {run.Faults.Values.Sum()} faults, {complaints.Count} complaints"));
        foreach (var complaint in complaints)
            Console.WriteLine(complaint);
        if (complaints.Count > 0)
            return 1;
    }

    return 0;
});
root.Subcommands.Add(programs);

AddCommand("apart", "Runs members of an ensemble apart from each other, and brings them together again.", number =>
{
    var run = new ApartRun(number);
    return (run.Run(), run.Trace);
});
AddCommand("silence", "Lets servers fall silent without closing a connection, for good or for a moment.", number =>
{
    var run = new SilenceRun(number);
    return (run.Run(), run.Trace);
});

var only = new Option<string>("--only")
{
    Description = "only mutants whose names contain this text, or one of several, separated by commas",
    DefaultValueFactory = _ => "",
};
var bound = new Option<int>("--seeds") { Description = "seeds to run before a mutant counts as missed", DefaultValueFactory = _ => 250 };
var source = new Option<string>("--source") { Description = "the repository", DefaultValueFactory = _ => Directory.GetCurrentDirectory() };
var mutants = new Command("mutants", "Applies each mutant to a copy of the sources, and reports whether the simulator notices it.")
{
    only, bound, source,
};
mutants.SetAction(parsed => new MutantRun(parsed.GetValue(source)!, parsed.GetValue(bound), 30).Run(parsed.GetValue(only)!));
root.Subcommands.Add(mutants);
return await root.Parse(args).InvokeAsync();

void AddCommand(string name, string description, Func<int, (IReadOnlyList<string> Complaints, IReadOnlyList<string> Trace)> run)
{
    var command = new Command(name, description) { seed, runs, seconds, trace, brief };
    command.SetAction(parsed =>
    {
        for (var number = parsed.GetValue(seed); number < parsed.GetValue(seed) + parsed.GetValue(runs); number++)
        {
            var (complaints, lines) = run(number);
            if ((complaints.Count > 0 && !parsed.GetValue(brief)) || parsed.GetValue(trace))
                Console.WriteLine(string.Join(Environment.NewLine, lines));
            Console.WriteLine(string.Create(
                CultureInfo.InvariantCulture, $"seed {number}: {lines.Count} lines, {complaints.Count} complaints"));
            foreach (var complaint in complaints)
                Console.WriteLine(complaint);
            if (complaints.Count > 0)
                return 1;
        }

        return 0;
    });
    root.Subcommands.Add(command);
}
