using Quoll.Protocol;

namespace Quoll.Tests.Core.Requests;

/// <summary>A name can come from a user's input, so the reserved one alone must not raise a counter.</summary>
public sealed class CounterJumpTests
{
    private const string Name = "/lock/quoll-raises-counter-to-500";
    private readonly TestClient _client = new PeerDriver().Connect();

    public CounterJumpTests() => _client.Do(Ask.Create("/lock"));

    [Fact]
    public void A_create_that_leaves_the_znode_in_place_adds_one()
    {
        _client.Do(Ask.Create(Name, mode: CreateMode.Ephemeral));
        _client.Do(Ask.Multi(Ask.Delete(Name), Ask.Create(Name)));
        _client.Do(Ask.Multi(Ask.Check("/lock", -1), Ask.Create(Name + "0")));
        _client.Do(Ask.Multi(Ask.Create(Name + "1"), Ask.Delete(Name)));

        Assert.Equal("/lock/0000000004", NextName());
    }

    [Fact]
    public void A_multi_that_also_deletes_the_znode_raises_the_counter()
    {
        _client.Do(Ask.Multi(Ask.Create(Name), Ask.Check("/lock", -1), Ask.Delete(Name)));

        Assert.Equal("/lock/0000000500", NextName());
    }

    [Fact]
    public void A_failed_jump_has_no_effect_on_the_next_request()
    {
        _client.Call(Ask.Multi(Ask.Create("/missing" + Name), Ask.Delete("/missing" + Name)));
        _client.Do(Ask.Create(Name));

        Assert.Equal("/lock/0000000001", NextName());
    }

    [Fact]
    public void A_jump_to_zero_shows_that_the_leader_can_jump() =>
        Assert.Equal(ErrorCode.BadVersion, _client.ErrorOf(Ask.Create("/quoll-raises-counter-to-0")));

    private string NextName() => _client.Do(Ask.Create("/lock/", "", CreateMode.PersistentSequential)).Read().String();
}
