using System.Globalization;
using Quoll.Client;
using Quoll.EmbeddedHost;
using Quoll.Interop.Ensembles.RandomFaults;
using Quoll.Protocol;

// As in Sweden, so that a number which the server formats in the application's culture is wrong.
var culture = (CultureInfo)CultureInfo.InvariantCulture.Clone();
(culture.NumberFormat.NegativeSign, culture.NumberFormat.NumberDecimalSeparator) = ("\u2212", ",");
CultureInfo.DefaultThreadCurrentCulture = culture;

var firstVariables = Variables();
if (args is ["restarts", var count, .. var rest])
    await Restarts.RunAsync(int.Parse(count, CultureInfo.InvariantCulture), () => Build(rest));
else if (args is ["write-work"])
    await StoredWork.WriteAsync();
else if (args is ["read-work"])
    await StoredWork.ReadAsync();
else if (args is ["delay-items"])
    await StoredDelay.RunAsync();
else
    await Build(args).RunAsync();

// The section Trial chooses how the application misbehaves.
WebApplication Build(string[] arguments)
{
    var builder = WebApplication.CreateBuilder(arguments);
    var trial = builder.Configuration.GetSection("Trial");
    builder.Logging.AddFilter("Microsoft.AspNetCore", LogLevel.Warning).AddSimpleConsole(console =>
        (console.SingleLine, console.TimestampFormat) = (true, "HH:mm:ss.fff "));
    if (trial.GetValue<LogFault?>("Log") is { } fault)
        builder.Logging.AddProvider(new FaultyLog(fault));
    builder.Services.AddHealthChecks();
    if (trial.GetValue("Member", true))
    {
        builder.Services.AddZooKeeper(builder.Configuration.GetSection("ZooKeeper"));
        builder.Services.AddQuollServer(builder.Configuration.GetSection("Quoll"));
        builder.Services.AddHealthChecks().AddQuollServer();
    }

    if (trial["Settings"] is { } settings)
    {
        builder.Configuration.AddZooKeeper(
            settings, options => (options.Optional, options.LoadTimeout) = (true, TimeSpan.FromSeconds(1)));
    }

    if (trial["JobEnds"] is not null)
        builder.Services.AddScheduledJob<LongJob>("/jobs/report", "@every_second");
    var app = builder.Build();
    if (trial.GetValue<bool>("StopHangs"))
        app.Lifetime.ApplicationStopping.Register(() => Thread.Sleep(Timeout.Infinite));
    app.MapHealthChecks("/ready");
    app.MapGet("/setting/{key}", (string key) => app.Configuration[key]);
    MapLoads(app);
    if (trial["Journal"] is { } journal)
        AddWorker(app, journal);
    return app;
}

// An unexpected exception of the worker ends the process, so that the test notices it.
static void AddWorker(WebApplication app, string journal)
{
    var stop = CancellationTokenSource.CreateLinkedTokenSource(app.Lifetime.ApplicationStopping);
    app.MapGet("/stop-working", () => stop.Cancel());
    app.Lifetime.ApplicationStarted.Register(() =>
    {
        var worker = new Worker(app.Services.GetRequiredService<ZooKeeperClient>(), journal);
        new Thread(() => worker.RunAsync(stop.Token).GetAwaiter().GetResult()) { IsBackground = true }.Start();
    });
}

void MapLoads(WebApplication app)
{
    var burden = new Burden();
    var writer = new TimedWriter();
    app.MapGet("/block/{threads:int}", burden.Block);
    app.MapGet("/release", burden.Release);
    app.MapGet("/fill", burden.FillHeap);
    app.MapGet("/collect", () => GC.Collect(2, GCCollectionMode.Forced, blocking: true, compacting: true));
    app.MapGet("/last-full-collection", () => GC.GetGCMemoryInfo(GCKind.FullBlocking).Index);
    app.MapGet("/changed-variables", () => string.Join(' ', Variables().Except(firstVariables)));
    app.MapGet("/compete", (string journal) => Contender.Start(Client(), journal, app.Lifetime.ApplicationStopping));
    app.MapGet("/write", () => writer.Start(Client()));
    app.MapGet("/longest-write", writer.TakeLongest);
    app.MapGet("/ephemeral", async () =>
        (await Client().CreateAsync("/member-", "", CreateMode.EphemeralSequential)).Path);

    ZooKeeperClient Client() => app.Services.GetRequiredService<ZooKeeperClient>();
}

static string[] Variables() =>
[
    .. Environment.GetEnvironmentVariables().Keys.Cast<string>()
        .Select(name => $"{name}={Environment.GetEnvironmentVariable(name)}"),
];
