using Quoll.Protocol;

namespace Quoll.Interop.Audit;

/// <summary>Requests of every kind that the audit log contains, and some that it does not.</summary>
internal sealed class AuditedWork(RawSession session)
{
    private const int Ephemeral = 1;
    private const int PersistentSequential = 2;
    private const int EphemeralSequential = 3;

    public async Task RunAsync()
    {
        await LogInAsync(1);
        await CreateAsync();
        await ChangeAsync();
        await session.CreateBothAsync("/m", "/m/a");
        await session.CreateBothAsync("/new", "/new");
        await session.AskAsync(Ask.Multi(
            Ask.Create("/m/s", "", CreateMode.PersistentSequential), Ask.Delete("/m/a"), Ask.Check("/m", 0)));
        await session.CloseAsync();
    }

    /// <summary>Changes a znode as many users at once. Their order in the line is that of a hash table, which grows.</summary>
    public async Task RunAsAsync(int users)
    {
        await LogInAsync(users);
        await session.SetAsync("/a", "", -1);
        await session.CloseAsync();
    }

    private async Task CreateAsync()
    {
        await session.CreateAsync("/a", "");
        await session.CreateAsync("/a", "");
        await session.CreateAsync("/a/é\\=,", "", PersistentSequential);
        await session.CreateAsync("/a/e", "", EphemeralSequential);
        await session.CreateAsync("/none/a", "", Ephemeral);
        await session.AskAsync(Ask.CreateContainer("/c"));
        await session.AskAsync(Ask.Create2("/c/2"));
    }

    private async Task ChangeAsync()
    {
        await session.GetAsync("/a");
        await session.SetAsync("/a", "1", 9);
        await session.DeleteAsync("/c/2");
        await session.DeleteAsync("/a");
        await session.SyncAsync();
        await session.AskAsync(Ask.SetAcl(
            "/a", -1, AclLine.Open, new(3, "digest", "bob:ikIaKsbtGweaHnb/jKn7OHqbunM="), new(20, "ip", "127.0.0.1")));
        await session.AskAsync(Ask.SetAcl("/none", -1, new AclLine(9, "auth", "")));
        await session.AskAsync(Ask.Reconfig(joining: "", leaving: "9", members: ""));
    }

    private async Task LogInAsync(int users)
    {
        for (var user = 0; user < users; user++)
            await session.AskAsync(Ask.AddAuth("digest", $"user{user}:pw"));
    }
}
