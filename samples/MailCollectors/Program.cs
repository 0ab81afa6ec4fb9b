using Quoll.Samples;
using Quoll.Samples.MailCollectors;

// Mail accounts that are shared among a changing set of workers.
return await new Sample("100,000 mail accounts, collected by a changing set of workers.", DemonstrateAsync)
    .WithRole("worker", "Collect a share of the accounts.", Worker.RunAsync, "name")
    .WithRole("archive", "Store what the workers collect, and write a journal of all ownerships.", Archive.RunAsync, "journal")
    .WithRole("watch", "Show the workers and their loads.", run => LiveTable.RunAsync(run, new LastWords()))
    .RunAsync(args);

static async Task DemonstrateAsync(SampleRun run)
{
    const int Workers = 20;
    var words = new LastWords();
    var journal = Path.Combine(Directory.CreateTempSubdirectory("mail-collectors-").FullName, "journal");
    run.Start(words.Add, "archive", journal);
    for (var number = 1; number <= Workers; number++)
        run.Start(words.Add, "worker", $"worker-{number:00}");
    await LiveTable.RunAsync(run, words);
}
