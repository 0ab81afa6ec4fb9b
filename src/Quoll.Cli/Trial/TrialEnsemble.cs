using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Quoll.Server.Config;
using Quoll.Tools.Survey;

namespace Quoll.Cli.Trial;

/// <summary><c>quoll serve --ensemble</c>: runs several servers on the loopback address, until one fails.</summary>
internal sealed class TrialEnsemble(TrialPlan plan)
{
    private static readonly TimeSpan AsksEvery = TimeSpan.FromMilliseconds(200);

    private readonly TrialServer[] _servers = [.. plan.Ids.Select(id => new TrialServer(id, plan))];
    private Dictionary<int, string> _consoles = [];

    public async Task<int> RunAsync(CancellationToken interrupted)
    {
        if (WhyNoPort() is { } taken)
            return Fail(ExitCode.Port, $"{taken}. Choose other ports with --set clientPort=PORT");
        if (PrepareDirectories() is { } fault)
            return Fail(ExitCode.DataDirectory, $"the data directory {plan.Directory} can't be used: {fault}");
        if (ReadConfig(1) is { Config: null } wrong)
            return Fail(ExitCode.Usage, string.Join("\nquoll: ", wrong.Errors));

        using var stop = CancellationTokenSource.CreateLinkedTokenSource(interrupted);
        var hungUp = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var hangUp = PosixSignalRegistration.Create(PosixSignal.SIGHUP, context =>
        {
            context.Cancel = true;
            hungUp.TrySetResult();
        });
        _consoles = plan.Ids.ToDictionary(id => id, ConsoleOf);
        Task<int>[] runs = [.. _servers.Select(server => server.RunAsync(stop.Token))];
        var greeting = GreetAsync(stop.Token);
        await Task.WhenAny([hungUp.Task, .. runs]);
        await stop.CancelAsync();
        await greeting;
        return (await Task.WhenAll(runs)).Max();
    }

    private static int Fail(int code, string why)
    {
        Console.Error.WriteLine($"quoll: {why}");
        return code;
    }

    private ConfigReport ReadConfig(int id) =>
        ServerConfigReader.Read(null, plan.SettingsOf(id), Environment.GetEnvironmentVariable);

    // Servers whose own ports are free would join another ensemble that has the rest.
    private string? WhyNoPort() => plan.Ids.SelectMany(plan.PortsOf)
        .Select(port => WhyTaken(new IPEndPoint(IPAddress.Loopback, port))).FirstOrDefault(why => why is not null);

    private static string? WhyTaken(IPEndPoint address)
    {
        try
        {
            using var listener = new TcpListener(address);
            listener.Start();
            return null;
        }
        catch (SocketException e)
        {
            return $"cannot listen on port {address.Port}: {e.Message.TrimEnd('.')}";
        }
    }

    // Returns the reason of a failure.
    private string? PrepareDirectories()
    {
        try
        {
            foreach (var id in plan.Ids)
            {
                var directory = Directory.CreateDirectory(plan.DirectoryOf(id)).FullName;
                File.WriteAllText(Path.Combine(directory, MyIdFile.Name), $"{id}\n");
            }

            if (ReadConfig(1).Config?.Peer is { SuperDigest: null, DigestAuthenticationEnabled: true } peer)
                plan.Set(ReloadableKeys.SuperDigest, TrialSuperuser.Prepare(plan.Directory, peer));
            return null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return e.Message;
        }
    }

    private async Task GreetAsync(CancellationToken stop)
    {
        try
        {
            SurveyedServer[] answers;
            do
            {
                await Task.Delay(AsksEvery, stop);
                answers = await ShellSurvey.AskAsync(words: new(Tls: null), plan.Ids.Select(plan.AddressOf), stop);
            }
            while (!answers.All(answer => answer.HasOthers));

            Console.WriteLine($"""

                The ensemble serves at {string.Join(',', plan.Ids.Select(plan.AddressOf))}
                {string.Join(Environment.NewLine, _servers.Zip(answers, Describe))}
                Its data is in {plan.Directory}
                Kill the leader's process to see an election. Ctrl+C stops all servers.

                """);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // The ensemble stops before it has served.
        }
    }

    private string Describe(TrialServer server, SurveyedServer answer) =>
        $"  server {server.Id}: {answer.Mode}, process {server.ProcessId}{_consoles[server.Id]}";

    // A server runs without its console if another program has the port. Call this before the server opens it.
    private string ConsoleOf(int id)
    {
        if (ReadConfig(id).Config?.Admin is not { HasConsole: true, Http: { IsOn: true, AllowsPlain: true } http })
            return "";
        var address = new IPEndPoint(http.Address ?? IPAddress.Loopback, http.Port);
        return WhyTaken(address) is { } why ? $", no console: {why}" : $", console http://{address}";
    }
}
