using System.Globalization;
using System.Net.Sockets;
using System.Text.Json;
using System.Text.RegularExpressions;
using Quoll.Interop.Ensembles;
using Quoll.Interop.Samples;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Embedded;

/// <summary>Runs a <see cref="ServerProcess"/> inside the application <c>tests/Quoll.EmbeddedHost</c>.</summary>
internal static class Application
{
    /// <summary>
    /// An application compiles its server while it runs. Beside other tests, that can silence a leader for longer than
    /// the default of this key, and cause an election that the test has not asked for.
    /// </summary>
    public const int LeaderTimeout = Timeouts.PatientLeaderTimeout;

    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    // The application serves HTTP on a Unix socket, so it has no port of its own, and is reachable in any namespace.
    private const string InPlaceOfServe = """
        [ "$2" = serve ] || exec "$@"
        rm -f app.sock
        exec "$0" "--Quoll:file=$3" "--urls=http://unix:$PWD/app.sock"
        """;

    public static string Path { get; } = SampleProgram.Built("Quoll.EmbeddedHost");

    /// <summary>For <see cref="ServerPlace.Program"/>.</summary>
    public static string[] Program { get; } = ["/bin/sh", "-c", InPlaceOfServe, Path, ServerCommand.QuollProgram];

    public static ServerPlace Place { get; } = ServerPlace.Loopback with { Program = Program };

    /// <summary>The program <c>samples/OwnEnsemble</c> in place of that application. It runs a leader job.</summary>
    public static string[] Sample { get; } =
        ["/bin/sh", "-c", InPlaceOfServe, SampleProgram.Built("OwnEnsemble"), ServerCommand.QuollProgram];

    /// <summary>Three applications, with the times that are their defaults.</summary>
    public static EnsemblePlan ThreeWithDefaults { get; } = new(ServerKind.Quoll, ServerKind.Quoll, ServerKind.Quoll)
    {
        Places = _ => Place,
        Timing = Timeouts.Shipped,
    };

    /// <summary>The same, for tests that run beside others.</summary>
    public static EnsemblePlan Three { get; } =
        ThreeWithDefaults with { Settings = [$"leaderTimeout={LeaderTimeout}"] };

    /// <summary>Creates an application with a standalone server, without starting it.</summary>
    public static ServerProcess Standalone(Dictionary<string, string>? environment = null, params string[] settings)
    {
        var server = ServerProcess.Create(ServerKind.Quoll, Place, environment);
        server.Configure(["standaloneEnabled=true", .. settings]);
        return server;
    }

    extension(ServerProcess server)
    {
        /// <summary>The working directory.</summary>
        public string Home => System.IO.Path.GetDirectoryName(server.ConfigFile)!;

        /// <summary>The numbers that the job of the <see cref="Sample"/> has issued here, in all runs.</summary>
        public int[] Invoices =>
        [
            .. Regex.Matches(server.WholeOutput, @"\binvoice (\d+)")
                .Select(line => int.Parse(line.Groups[1].Value, CultureInfo.InvariantCulture)),
        ];

        public void WriteAppSettings(object settings) =>
            File.WriteAllText($"{server.Home}/appsettings.json", JsonSerializer.Serialize(settings));

        /// <summary>Returns the text of a page that must succeed.</summary>
        public async Task<string> CallAsync(string path)
        {
            var (isSuccess, text) = await server.TryCallAsync(path);
            Assert.True(isSuccess, $"{path}: {text}\n{server.Output}");
            return text;
        }

        /// <summary>Waits until the application listens, and then asks for a page.</summary>
        public async Task<(bool IsSuccess, string Text)> TryCallAsync(string path)
        {
            using var handler = new SocketsHttpHandler
            {
                ConnectCallback = async (_, _) => await Deadline.PollAsync(
                    Patience, "the application listens", () => TryConnectAsync(server), () => server.Output),
                UseProxy = false,
            };
            using var http = new HttpClient(handler);
            using var answer = await http.GetAsync(new Uri($"http://application{path}"));
            return (answer.IsSuccessStatusCode, await answer.Content.ReadAsStringAsync());
        }

        public Task UntilReadyAsync() => Deadline.UntilAsync(
            Patience, "the health check passes", async () => (await server.TryCallAsync("/ready")).IsSuccess,
            () => server.Output);
    }

    private static async Task<Stream?> TryConnectAsync(ServerProcess server)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(new UnixDomainSocketEndPoint($"{server.Home}/app.sock"));
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch (SocketException)
        {
            socket.Dispose();
            return null;
        }
    }
}
