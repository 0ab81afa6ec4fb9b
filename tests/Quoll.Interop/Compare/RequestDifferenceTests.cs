using Quoll.Interop.Config;
using Quoll.Interop.Crash;
using Quoll.Interop.Faults;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Compare;

/// <summary>Requests that the two servers answer differently, as docs/start/differences.md says.</summary>
public sealed class RequestDifferenceTests(ServerPair servers) : IClassFixture<ServerPair>
{
    private const int Create = 1;
    private const int GetAcl = 6;
    private const int Multi = 14;
    private const int DeleteContainer = 20;
    private const int SetWatches = 101;
    private const int BadArguments = -8;

    [Theory, EachServer]
    public async Task Only_Apache_sends_missed_events_of_unreadable_znodes(ServerKind kind)
    {
        const int AllButRead = 30;
        const int EventXid = -1;
        using var client = await servers.OpenAsync(kind);
        var created = await client.CallAsync(Create, body => body
            .String("/closed").Int(0).Int(1).Int(AllButRead).String("world").String("anyone").Int(0));
        Assert.Equal(0, created.Error);

        await client.SendAsync(client.Frame(SetWatches, body => body.Long(0).Int(1).String("/closed").Int(0).Int(0)));

        var first = await client.ReadFrameAsync();
        Assert.NotNull(first);
        Assert.Equal(kind == ServerKind.Apache, new JuteParser(first).Int() == EventXid);
    }

    [Theory, EachServer]
    public async Task Only_a_newer_Apache_takes_no_zxid_for_a_truncated_change(ServerKind kind)
    {
        const int MarshallingError = -5;
        await using var server = await ServerProcess.StartAsync(kind);
        using var client = await WireClient.OpenAsync(server.Port);

        var reply = await client.CallAsync(Create, body => body.String("/short"));

        // The session has the zxid 1.
        var zxid = kind == ServerKind.Apache && ApacheRelease.Is39 ? 1 : 2;
        Assert.Equal((MarshallingError, zxid), (reply.Error, reply.Zxid));
    }

    [Theory, EachServer]
    public async Task Only_Quoll_refuses_the_flags_of_another_opcode(ServerKind kind)
    {
        const int Container = 4;
        using var client = await servers.OpenAsync(kind);

        var reply = await client.CreateAsync("/flags", [], Container);

        Assert.Equal(kind == ServerKind.Quoll ? BadArguments : 0, reply.Error);
    }

    [Theory, EachServer]
    public async Task Only_Apache_takes_deleteContainer_from_a_client(ServerKind kind)
    {
        const int Unimplemented = -6;
        using var client = await servers.OpenAsync(kind);
        using var witness = await servers.OpenAsync(kind);
        Assert.Equal(0, (await witness.CreateAsync("/plain", [])).Error);

        var reply = await client.CallAsync(DeleteContainer, body => body.String("/plain"));

        // 3.8 reads the whole frame as the path.
        var apaches = ApacheRelease.Is39 ? 0 : BadArguments;
        Assert.Equal(kind == ServerKind.Quoll ? Unimplemented : apaches, reply.Error);
        Assert.Equal(reply.Error != 0, await witness.ExistsAsync("/plain"));
    }

    [Theory, EachServer]
    public async Task Only_Quoll_keeps_all_characters_of_an_id(ServerKind kind)
    {
        using var client = await servers.OpenAsync(kind);
        await client.CallAsync(Multi, body => body
            .Int(Create).Bool(false).Int(-1).String("/id").Int(0)
            .Int(2).Int(31).String("digest").String("\U0001F600:x").Int(31).String("world").String("anyone").Int(0)
            .Int(-1).Bool(true).Int(-1));

        var reply = await client.CallAsync(GetAcl, body => body.String("/id"));

        var acl = new JuteParser(reply.Body.Span);
        Assert.Equal((2, 31, "digest"), (acl.Int(), acl.Int(), acl.String()));

        // Jute writes each half of a surrogate pair as three bytes. Apache's server has two U+FFFD instead.
        var expected = kind == ServerKind.Quoll ? "EDA0BDEDB880" : "EFBFBDEFBFBD";
        Assert.Equal(expected, Convert.ToHexString(acl.Buffer()[..6]));
    }

    [Theory, EachServer]
    public async Task Only_Quoll_limits_the_identities_of_a_connection(ServerKind kind)
    {
        const int AuthFailed = -115;
        using var client = await servers.OpenAsync(kind);
        Assert.Equal(0, await Observations.LogInAsync(client, new string('a', 16_000) + ":secret"));

        var error = await Observations.LogInAsync(client, new string('b', 400) + ":secret");

        Assert.Equal(kind == ServerKind.Quoll ? AuthFailed : 0, error);
    }
}
