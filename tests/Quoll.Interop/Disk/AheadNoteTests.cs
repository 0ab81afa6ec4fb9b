using Quoll.Client;
using Quoll.Interop.Ensembles;
using Quoll.Interop.Servers;
using Quoll.Interop.Shell;
using Quoll.Tools.Survey;

namespace Quoll.Interop.Disk;

/// <summary>The file <c>quoll.ahead</c>, and members that answer ahead of a disk that fills.</summary>
[Trait("server", "Quoll")]
public sealed class AheadNoteTests : IDisposable
{
    private readonly TempDirectory _files = new();

    private string Fault => _files.File("fault");

    public void Dispose() => _files.Dispose();

    [Fact]
    public async Task A_start_that_fails_does_not_write_the_note()
    {
        await using var ensemble = await EnsembleRun.StartAsync(EnsemblePlan.Of(3) with { Leader = 3 });
        var member = ensemble.Servers[0];
        await member.StopAsync();
        File.Delete(NoteOf(member));
        await File.WriteAllTextAsync(Path.Combine(member.VersionDirectory, "currentEpoch"), "damaged");

        member.Begin();

        Assert.Equal(3, await member.EndAsync());
        Assert.False(File.Exists(NoteOf(member)));
    }

    [Fact]
    public async Task The_note_follows_a_reconfig_of_the_client_port()
    {
        await using var ensemble = await EnsembleRun.StartAsync(
            EnsemblePlan.Of(3, "reconfigEnabled=true", "skipACL=yes") with { Leader = 3, NamesClientPorts = true });
        var (member, port) = (ensemble.Servers[0], LoopbackPorts.Free());
        var line = ensemble.LineOf(member).Replace($":{member.Port}", $":{port}", StringComparison.Ordinal);
        await using var client = await ZooKeeperClient.ConnectAsync(ensemble.Servers[2].Address);

        await client.ReconfigureAsync(new Reconfiguration { Joining = [line] });

        await member.UntilAsync(
            "the note has the new port", () => File.ReadAllText(NoteOf(member)) == $"{member.Place.Address}:{port}");
    }

    [Fact]
    public async Task A_member_without_space_for_the_note_starts_and_waits_for_its_disk()
    {
        using var disk = Mount.Of("tmpfs", 16);
        await using var ensemble = await StartAsync(disk);
        var member = ensemble.Servers[0];
        await member.StopAsync();
        File.Delete($"{disk.Path}/version-2/quoll.ahead");
        disk.Fill();

        member.Begin();
        await member.UntilSaidAsync("has no space for quoll.ahead");
        disk.GiveRoom();
        await ensemble.AgreeAsync();

        await using var client = await ZooKeeperClient.ConnectAsync(member.Address);
        await File.WriteAllTextAsync(Fault, "sync-hangs");
        var write = client.CreateAsync("/x", "value").AsTask();
        await member.UntilSaidAsync($"the disk of {disk.Path}/version-2 hangs");
        var isConfirmed = write.IsCompleted;
        File.Delete(Fault);
        await write;
        Assert.False(isConfirmed);
    }

    [Fact]
    public async Task On_a_full_disk_commands_read_what_the_log_has_and_say_so()
    {
        using var disk = Mount.Of("tmpfs", 16);
        await using var ensemble = await StartAsync(disk);
        var (member, shell) = (ensemble.Servers[0], new QuollShell(ensemble.Servers[0].Address));
        await using var client = await ZooKeeperClient.ConnectAsync(member.Address);
        await Deadline.UntilAsync(
            TimeSpan.FromSeconds(30), "the log exists", async () => (await AskAsync(member)).Field("Logged") == "");
        await File.WriteAllTextAsync(Fault, "sync-hangs");
        await client.SetAsync("/", "older");
        await member.UntilSaidAsync($"the disk of {disk.Path}/version-2 hangs");
        var write = (await client.SetAsync("/", "newer")).Mzxid;
        disk.Fill();
        await Deadline.UntilAsync(
            TimeSpan.FromSeconds(30), "the disk is full", async () => (await AskAsync(member)).Field("Disk") == "full");
        var logged = (await AskAsync(member)).Logged;

        var backup = await shell.DoAsync("backup", _files.File("backups"), "--data", member.ConfigFile);
        var export = await shell.DoAsync("export", "/", "--data", member.ConfigFile);

        var note = $"its files end at zxid 0x{logged:x}. They lack the confirmed changes up to 0x{write:x}.";
        Assert.Contains(note, string.Concat(backup), StringComparison.Ordinal);
        Assert.Contains(note, string.Concat(export), StringComparison.Ordinal);
        disk.GiveRoom();
        File.Delete(Fault);
    }

    private static async Task<SurveyedServer> AskAsync(ServerProcess server) =>
        SurveyedServer.Parse(server.Address, await server.AskAsync("srvr"));

    private static string NoteOf(ServerProcess server) => Path.Combine(server.VersionDirectory, "quoll.ahead");

    private async Task<EnsembleRun> StartAsync(Mount disk)
    {
        await File.WriteAllTextAsync($"{disk.Path}/myid", "1");
        var faults = await DiskFailureTests.FaultsAsync(_files, Fault);
        return await EnsembleRun.StartAsync(EnsemblePlan.Of(3, "syncLimit=600", "preAllocSize=64") with
        {
            Leader = 3,
            OwnSettings = number => number == 1 ? [$"dataDir={disk.Path}"] : [],
            Environment = number => number == 1 ? faults : null,
        });
    }
}
