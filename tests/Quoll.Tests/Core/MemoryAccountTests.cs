using Quoll.Core;
using Quoll.Server;

namespace Quoll.Tests.Core;

public sealed class MemoryAccountTests
{
    private const long Megabyte = 1 << 20;
    private const string Remote = "192.0.2.1";

    [Fact]
    public void All_parts_at_their_limits_fit_any_container_from_128_MB_to_1_TB()
    {
        var (random, parts) = (new Random(1), Enum.GetValues<MemoryPart>());
        for (var container = 128 * Megabyte; container <= 1L << 40; container *= 2)
        {
            var limits = In(container);
            for (var round = 0; round < 100; round++)
            {
                // Each part takes all it may, and then gives back what later ones have claimed.
                var account = new MemoryAccount(limits);
                random.Shuffle(parts);
                foreach (var part in parts)
                    account.Report(part, account.LimitOf(part));
                foreach (var part in parts)
                    account.Report(part, Math.Min(account.UseOf(part), account.LimitOf(part)));

                Assert.All(parts, part => Assert.True(account.UseOf(part) >= LeastOf(part, limits), $"{part}"));
                Assert.InRange(parts.Sum(account.UseOf), 0, (container / 10 * 9) - (32 * Megabyte));
            }
        }
    }

    [Fact]
    public void Sessions_cannot_be_shed_and_so_leave_room_for_a_full_tree_and_for_traffic()
    {
        var limits = In(512 * Megabyte);

        var sessions = new MemoryAccount(limits).LimitOf(MemoryPart.Sessions);

        Assert.InRange(sessions + limits.TreeSize + limits.Received + limits.LeastFree, 0, limits.Usable);
    }

    [Theory]
    [InlineData(0, 22)]
    [InlineData(60, 60)]
    public void A_large_import_lowers_the_budget_but_not_below_the_admitted_replies(int held, int budget)
    {
        var account = new MemoryAccount(In(512 * Megabyte));
        account.Report(MemoryPart.Replies, held * Megabyte);

        account.Report(MemoryPart.Admin, account.LimitOf(MemoryPart.Admin));

        Assert.Equal(ReplyBudget.PeakOf(budget * Megabyte), account.LimitOf(MemoryPart.Replies));
    }

    [Fact]
    public void Clients_that_replace_each_other_at_the_limit_leave_the_reserve_to_operators()
    {
        var (account, clients) = (new MemoryAccount(In(128 * Megabyte)), new Queue<MemoryReservation>());
        for (var i = 0; i < 2_000; i++)
        {
            var memory = new MemoryReservation(account, MemoryPart.Connections);
            clients.Enqueue(memory);
            Assert.True(memory.TryAdd(64 * 1024));
            if (account.ExcessOf(MemoryPart.Connections) > Megabyte / 2)
                clients.Dequeue().Dispose();
        }

        Assert.InRange(account.Overdraft, long.MinValue, Megabyte / 4 * 3);
    }

    [Fact]
    public void No_kind_of_traffic_lowers_the_limit_of_another()
    {
        var account = new MemoryAccount(In(512 * Megabyte));
        account.Report(MemoryPart.Tree, 166 * Megabyte);

        account.Report(MemoryPart.Admin, 40 * Megabyte);
        for (var part = MemoryPart.Learners; part >= MemoryPart.Received; part--)
            account.Report(part, account.LimitOf(part));

        Assert.Equal(70 * Megabyte, account.LimitOf(MemoryPart.Replies));
        Assert.Equal(40 * Megabyte, account.LimitOf(MemoryPart.Learners));
        Assert.Equal(20 * Megabyte, account.LimitOf(MemoryPart.Requests));
    }

    [Fact]
    public void In_512_MB_thousands_of_TLS_clients_fit_beside_a_tree_and_slow_readers()
    {
        var account = new MemoryAccount(In(512 * Megabyte));
        account.Report(MemoryPart.Tree, 100 * Megabyte);
        account.Report(MemoryPart.Replies, account.LimitOf(MemoryPart.Replies));
        const long Clients = 3000L * 64 * 1024;

        using (var memory = new MemoryReservation(account, MemoryPart.Connections))
            Assert.Equal((true, false), (memory.TryAdd(Clients), memory.TryAdd(Clients)));

        Assert.Equal(0, account.UseOf(MemoryPart.Connections));
        Assert.Equal(176 * Megabyte, account.LimitOf(MemoryPart.Tree));
        Assert.Equal(164 * Megabyte, account.LimitOf(MemoryPart.Watches));
        Assert.Equal(22 * Megabyte, account.LimitOf(MemoryPart.Received));
    }

    [Fact]
    public void In_128_MB_fifteen_thousand_idle_sessions_fit_but_not_twenty_thousand()
    {
        var (account, crowd) = (new MemoryAccount(In(128 * Megabyte)), new List<MemoryReservation>());
        while (account.ExcessOf(MemoryPart.Connections) < 0 && account.ExcessOf(MemoryPart.Sessions) < 0)
        {
            crowd.Add(new MemoryReservation(account, MemoryPart.Connections));
            Assert.True(crowd[^1].TryAdd(MemoryAccount.OfConnection));
            crowd[^1].CountAsPlain();
            account.Report(MemoryPart.Sessions, (long)crowd.Count * MemoryAccount.OfSession);
        }

        Assert.InRange(crowd.Count, 15_000, 20_000);
        Assert.True(account.IsCrowded);
        crowd.ForEach(memory => memory.Dispose());
        Assert.Equal((false, 0), (account.IsCrowded, account.OffHeap));
    }

    [Fact]
    public void Beyond_the_share_of_connections_only_a_local_client_gets_a_session()
    {
        var server = new PeerDriver(new PeerOptions { Memory = In(128 * Megabyte) });
        var (account, refused) = (server.Peer.Introspection.Memory, server.Open(Remote));
        using (var others = new MemoryReservation(account, MemoryPart.Connections))
        {
            Assert.True(others.TryAdd(account.LimitOf(MemoryPart.Connections)) && others.TryAdd(1));
            refused.SendConnect(10_000);
            server.Connect();
        }

        Assert.True(refused.IsClosed);
        Assert.Contains(server.Notices, notice => notice.Reason == CloseReason.ConnectionsFull);
        server.Connect(address: Remote);
    }

    [Fact]
    public void Beyond_the_share_of_sessions_an_old_one_can_still_be_resumed()
    {
        var limits = new MemoryLimits { Usable = 128 * MemoryAccount.OfSession };
        var server = new PeerDriver(new PeerOptions { Memory = limits });
        var (first, refused) = (server.Connect(address: Remote), server.Open(Remote));
        server.Jump(1);

        refused.SendConnect(10_000);

        Assert.Equal(first.SessionId, server.Reattach(first).SessionId);
        Assert.True(refused.IsClosed);
    }

    [Theory]
    [InlineData(6, false)]
    [InlineData(12, true)]
    public void A_growing_tree_first_refuses_clients_and_then_sheds_them(int megabytes, bool isShed)
    {
        var server = new PeerDriver(new PeerOptions { Memory = In(128 * Megabyte) });
        var (account, client, refused) = (server.Peer.Introspection.Memory, server.Connect(), server.Open(Remote));
        using var others = new MemoryReservation(account, MemoryPart.Connections);
        Assert.True(others.TryAdd(account.LimitOf(MemoryPart.Connections)));
        for (var znode = 0; znode < megabytes; znode++)
            client.Do(Ask.Create($"/{znode}", new string('x', 1_000_000)));
        server.Jump(1);

        server.Peer.ShedForMemory(_ => account.UseOf(MemoryPart.Connections));
        server.Jump(1);

        Assert.Equal(isShed, client.IsClosed);
        using var probe = new MemoryReservation(account, MemoryPart.Connections);
        Assert.Equal((true, false), (probe.TryAdd(MemoryAccount.OfConnection), probe.TryAdd(3 * Megabyte)));
        refused.SendConnect(10_000);
        Assert.True(refused.IsClosed);

        // An operator's shell can still delete the znodes.
        server.Connect().Do(Ask.Delete("/0"));
    }

    [Fact]
    public void The_largest_answer_fits_a_reduced_budget_for_as_long_as_it_waits()
    {
        var budget = new ReplyBudget(16_000);
        budget.Resize(ReplyBudget.PeakOf(2000), new Instant(0));
        Assert.Equal(16_000, budget.RoomBeside(new ClientLane()));
        Assert.Equal((true, false), (budget.TryAllow(16_000), budget.TryAllow(16_001)));

        // Another thread is still sending the answer, so the host does not count it yet.
        budget.Resize(ReplyBudget.PeakOf(2000), new Instant(10));
        Assert.Equal(17_000, budget.HardLimit);

        foreach (var (held, hardLimit) in new[] { (16_000, 17_000), (0, 3000) })
        {
            budget.Held = held;
            budget.Resize(ReplyBudget.PeakOf(2000), new Instant(5000));
            Assert.Equal(hardLimit, budget.HardLimit);
        }
    }

    private static long LeastOf(MemoryPart part, MemoryLimits limits) => part switch
    {
        MemoryPart.Tree => limits.TreeSize,
        MemoryPart.RecentChanges => limits.RecentChanges,
        MemoryPart.Received => limits.Received,
        MemoryPart.Replies or MemoryPart.Learners => Math.Min(limits.Usable / 32, 1024 * Megabyte),
        MemoryPart.Requests => limits.Usable / 64,
        _ => limits.GuaranteeOf(part),
    };

    private static MemoryLimits In(long container) =>
        new ProcessMemory(container / 4 * 3, container / 10 * 9, High: null).Divide();
}
