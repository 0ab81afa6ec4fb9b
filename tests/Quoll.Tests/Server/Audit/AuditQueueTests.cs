using Quoll.Core.Access;
using Quoll.Core.Requests;
using Quoll.Protocol;
using Quoll.Server.Audit;

namespace Quoll.Tests.Server.Audit;

public sealed class AuditQueueTests
{
    private static readonly AuditRecord Record = new(OpCode.Delete, 1);
    private readonly List<AuditEntry> _batch = [];

    [Fact]
    public void A_full_queue_drops_and_counts()
    {
        var queue = new AuditQueue(capacity: 1024, waits: false);

        queue.Add([Record, Record, Record, Record, Record, Record]);

        Assert.Equal((4, 2L, true), (queue.Count, queue.TakeDropped(), queue.HasCapacity));
        Assert.Equal(0, queue.TakeDropped());
    }

    [Fact]
    public void A_full_queue_that_waits_reports_it_and_still_takes_what_is_in_progress()
    {
        var changes = new List<bool>();
        AuditQueue queue = null!;
        queue = new AuditQueue(capacity: 1024, waits: true) { OnCapacityChanged = () => changes.Add(queue.HasCapacity) };

        queue.Add([Record, Record, Record, Record]);
        Assert.Equal([false], changes);
        queue.Add([Record, Record]);
        Assert.Equal((6, 0L), (queue.Count, queue.TakeDropped()));

        Assert.True(queue.Take(_batch));
        Assert.Equal([false], changes);
        queue.OnWritten(_batch);
        Assert.Equal([false, true], changes);
    }

    [Fact]
    public void Refused_connections_displace_nothing_else()
    {
        var queue = new AuditQueue(capacity: 1024, waits: false);

        for (var i = 0; i < 100; i++)
            queue.Add(new AuditLine("connectionRefused", AuditLine.Failure));
        queue.Add([Record, Record]);

        Assert.Equal((4, 98L), (queue.Count, queue.TakeDropped()));
    }

    [Fact]
    public void Long_values_of_clients_count()
    {
        var queue = new AuditQueue(capacity: 1024, waits: false);
        var text = new string('x', 1000);

        queue.Add([Record with { Path = new byte[1000] }, Record with { Acl = new byte[1000] }]);
        queue.Add([Record with { Login = new LoginFault(text, null, "") }]);
        queue.Add([Record with { Identities = [new ProvedIdentity("digest", text)] }]);

        Assert.Equal((0, 4L), (queue.Count, queue.TakeDropped()));
    }

    [Fact]
    public void After_the_end_the_last_entries_can_be_taken()
    {
        var queue = new AuditQueue(capacity: 1024, waits: false);
        queue.Add([Record]);
        queue.End();

        Assert.True(queue.Take(_batch));
        _batch.Clear();
        Assert.False(queue.Take(_batch));
    }
}
