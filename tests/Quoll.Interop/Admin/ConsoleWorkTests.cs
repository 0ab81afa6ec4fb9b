using Quoll.Client;
using Quoll.Interop.Clients;
using Quoll.Interop.Jobs;
using Quoll.Interop.Recipes;
using Quoll.Recipes;

namespace Quoll.Interop.Admin;

/// <summary>Jobs, queues, groups and locks in the console. The scenes are in its <c>test/workers.ts</c>.</summary>
[Trait("server", "Quoll")]
public sealed class ConsoleWorkTests(ConsoleCopy copy) : IAsyncLifetime
{
    private CronScene _cron = null!;
    private ClientProgram _browser = null!;

    public async ValueTask InitializeAsync()
    {
        var scenes = new ConsoleScenes(copy, "workers");
        _browser = await scenes.StartBrowserAsync();
        _cron = await CronScene.StartAsync(scenes.Settings);
    }

    public ValueTask DisposeAsync()
    {
        _browser?.Dispose();
        return _cron?.DisposeAsync() ?? ValueTask.CompletedTask;
    }

    [Fact]
    public async Task A_dialog_reports_only_a_success_that_it_has_had()
    {
        await PlayAsync("dead-letters", "retry-nothing", "drop-namesake", "undo-drop", "drop-back");

        await using var consumer = new ZooKeeperClient(_cron.Server.Address);
        var queue = new WorkQueue(consumer, "/tasks");
        await queue.EnqueueAsync("task"u8.ToArray());
        await using var item = await queue.TakeAsync();
        await PlayAsync("worker-session");
        await _browser.FinishAsync();
    }

    [Fact]
    public async Task The_overview_and_a_groups_page_show_what_needs_attention()
    {
        await PlayAsync("overview", "overview-unread", "first-choice", "group-members", "service");
        await _browser.FinishAsync();
    }

    [Fact]
    public async Task An_instance_that_steps_aside_counts_and_the_run_of_a_crashed_one_is_interrupted()
    {
        await _cron.Client.PutAsync(CronScene.RecordPath, CronScene.Owed);
        using var failing = _cron.Start("exit 3");
        await _cron.UntilOutcomeAsync("failed");
        await PlayAsync("steps-aside");
        await CronScene.StopAsync(failing);
        await PlayAsync("stopped");

        await _cron.Client.PutAsync(CronScene.RecordPath, CronScene.Owed);
        using var crashing = _cron.Start("kill -9 $PPID");
        await crashing.EndAsync();
        await PlayAsync("crashed");
        await _browser.FinishAsync();
    }

    [Fact]
    public async Task A_lock_of_Curator_or_kazoo_shows_its_holder_and_its_library()
    {
        await _cron.Client.CreateAsync(HeldMark.Parent);
        using var curator = CuratorProgram.Start("CuratorLocks.java", _cron.Server.Address);
        using var kazoo = ClientProgram.Python("kazoo_locks.py", _cron.Server.Address);

        await HoldAsync(kazoo, NameStyle.Kazoo, "kazoo-lock");
        await HoldAsync(curator, NameStyle.Curator, "curator-lock");
        await _browser.FinishAsync();
    }

    private async Task HoldAsync(ClientProgram holder, NameStyle style, string scene)
    {
        holder.Send("take lock alone");
        await holder.ExpectAsync("ok has lock");
        var ours = new DistributedLock(_cron.Client, "/lock", new LockOptions { NameStyle = style });
        var waiting = ours.AcquireAsync().AsTask();
        await PlayAsync(scene);
        holder.Send("give lock alone");
        await holder.FinishAsync();
        await using var held = await waiting;
    }

    private async Task PlayAsync(params string[] scenes)
    {
        foreach (var scene in scenes)
            await ConsoleScenes.PlayAsync(_browser, scene);
    }
}
