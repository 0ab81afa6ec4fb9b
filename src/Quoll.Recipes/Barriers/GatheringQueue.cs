using System.Globalization;
using System.Text;
using Quoll.Client;
using Quoll.Client.Requests;
using Quoll.Recipes.Barriers;
using Quoll.Recipes.Requests;

namespace Quoll.Recipes;

/// <summary>
/// A queue of a fixed size that starts when it is full. Its members wait for each other, and then know who belongs to the queue and in
/// which order they came.
/// </summary>
/// <remarks>
/// <para>The child <c>num</c> stores the size, and a client that uses another size is rejected. Members are ephemeral, and one that leaves
/// before the queue is full is not counted. When the queue is full, a znode records its members. Later members wait for the next queue,
/// which starts when it is full and all members of the previous one are gone.</para>
/// <para>A waiting member continues over lost connections. If its session ends, it joins again, at the end.</para>
/// </remarks>
public sealed class GatheringQueue
{
    private readonly ZooKeeperClient _client;
    private readonly GatheringPlan _plan;
    private readonly Gathering _gathering;

    /// <param name="client">The client whose session owns the member.</param>
    /// <param name="path">The parent of the members' znodes; the same for all.</param>
    /// <param name="size">The number of members that must arrive, up to 5000; the same for all.</param>
    public GatheringQueue(ZooKeeperClient client, string path, int size)
    {
        ArgumentNullException.ThrowIfNull(client);
        ZnodePaths.ValidateBelowRoot(path);
        ArgumentOutOfRangeException.ThrowIfLessThan(size, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(size, GatheringPlan.MaxMembers);
        _client = client;
        _plan = new GatheringPlan(path, "started", size, IsLimit: true);
        _gathering = new Gathering(client, _plan);
    }

    /// <summary>Joins the queue, and waits until it is full.</summary>
    /// <param name="data">Data that the other members can read.</param>
    /// <param name="cancellationToken">Cancels the wait. The member leaves, in the background if need be.</param>
    /// <exception cref="InvalidOperationException">The queue was created with another size.</exception>
    /// <exception cref="ConnectionLossException">The client has no session, and got none within its request timeout.</exception>
    public async ValueTask<GatheringTicket> JoinAsync(ReadOnlyMemory<byte> data, CancellationToken cancellationToken = default)
    {
        Limits.ValidateData(data);
        await AgreeOnSizeAsync(cancellationToken).ConfigureAwait(false);
        var entry = await _gathering.EnterAsync(data, CancellationToken.None, cancellationToken).ConfigureAwait(false);
        return new GatheringTicket(entry!, _plan, _gathering);
    }

    /// <summary>Returns the number of members in the queue.</summary>
    /// <exception cref="RequestTimeoutException">The client has had no session for its request timeout.</exception>
    public ValueTask<int> CountAsync(CancellationToken cancellationToken = default) => _gathering.CountAsync(cancellationToken);

    private async ValueTask AgreeOnSizeAsync(CancellationToken cancellation)
    {
        var own = _plan.Size.ToString(CultureInfo.InvariantCulture);
        var others = await ReadSizeAsync(_client.RetryUntilTimeout(cancellation), own).ConfigureAwait(false);
        if (others != own)
        {
            throw new InvalidOperationException(
                $"The queue at {_plan.Path} is configured for {others} members, not {_plan.Size}. Specify {others} "
                + "members, or use another path.");
        }
    }

    private async ValueTask<string> ReadSizeAsync(Retry retry, string own)
    {
        var path = $"{_plan.Path}/{GatheringPlan.SizeName}";
        try
        {
            Znode? agreed;
            while ((agreed = await retry.TryGetAsync(path).ConfigureAwait(false)) is null)
                await retry.CreateWithParentsAsync(path, Encoding.UTF8.GetBytes(own)).ConfigureAwait(false);
            return Encoding.UTF8.GetString(agreed.Value.Data);
        }
        catch (RequestTimeoutException e)
        {
            // The rest of a join fails with this exception if it has no session.
            throw new ConnectionLossException(e.Outcome, e.Path, e.Message);
        }
    }
}

/// <summary>A member of a full <see cref="GatheringQueue"/>, until it is disposed of.</summary>
public sealed class GatheringTicket : IAsyncDisposable
{
    private readonly GatheringMember _member;
    private readonly GatheringPlan _plan;
    private readonly Gathering _gathering;
    private readonly Holding _holding;
    private readonly string[] _roster;

    internal GatheringTicket(Entry entry, GatheringPlan plan, Gathering gathering)
    {
        (_member, _plan, _gathering) = (entry.Member, plan, gathering);
        _roster = entry.Roster ?? throw new InvalidDataException(
            $"{plan.MarkPath} does not contain the member list of a gathering queue. Use another path.");
        _holding = new Holding(_member.Session);
    }

    /// <summary>The member's position in the order in which the members came, from 0.</summary>
    public int Position => Array.IndexOf(_roster, _member.Name);

    /// <summary>The number of members.</summary>
    public int Count => _roster.Length;

    /// <summary>Fires when the session, and with it the membership, is lost or may be lost.</summary>
    public CancellationToken Lost => _holding.Lost;

    /// <summary>Returns the data of the members, in the order in which they came; null for those that have left.</summary>
    /// <exception cref="SessionExpiredException">The member's session has ended.</exception>
    public async ValueTask<IReadOnlyList<byte[]?>> GetMembersAsync(CancellationToken cancellationToken = default)
    {
        var (retry, data) = (_member.Client.RetryInSession(cancellationToken), new List<byte[]?>());
        var paths = _roster.Select(name => $"{_plan.Path}/{name}");
        var reads = retry.ReadZnodesAsync(paths, path => path, path => retry.TryGetAsync(path).AsTask());
        await foreach (var (_, read) in reads.ConfigureAwait(false))
            data.Add(read?.Data);
        return data;
    }

    /// <summary>
    /// Leaves the queue. Never fails. If no server can be reached, the znode is deleted in the background, or with its session.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        if (_holding.Release())
            await Background.UntilDoneAsync(_member.Client, LeaveAsync()).ConfigureAwait(false);
    }

    private async Task LeaveAsync()
    {
        try
        {
            if (await _gathering.TryEndAsync(_member, CancellationToken.None).ConfigureAwait(false))
                return;
        }
        catch (ZooKeeperException)
        {
            // Then the mark stays until the next queue is full.
        }

        await _member.LeaveAsync().ConfigureAwait(false);
    }
}
