using System.Security.Cryptography;
using System.Text;
using Quoll.Core.Access;
using Quoll.Core.Requests;
using Quoll.Protocol;
using Quoll.Server.Audit;

namespace Quoll.Tests.Server.Audit;

/// <summary>The lines of the audit log. tests/Quoll.Interop compares them with those of Apache's server.</summary>
public sealed class AuditFormatTests
{
    private const string Begin = "2026-03-01 09:30:12,045 INFO o.a.z.a.Slf4jAuditLogger: session=0x1f\tuser=10.0.0.7\tip=10.0.0.7\t";
    private static readonly DateTimeOffset Time = new(2026, 3, 1, 9, 30, 12, 45, TimeSpan.FromHours(2));

    private static readonly AuditRecord Create = new(OpCode.Create, 0x1f)
    {
        Address = "10.0.0.7",
        Identities = [new ProvedIdentity("ip", "10.0.0.7")],
        Path = "/a"u8.ToArray(),
        Mode = CreateMode.Ephemeral,
    };

    [Fact]
    public void A_line_has_the_values_of_Apaches_server_between_tabs() =>
        Assert.Equal(Begin + "operation=create\tznode=/a\tznode_type=ephemeral\tresult=success\n", TextOf(Create));

    [Fact]
    public void A_failure_is_an_error_and_has_its_reason_only_on_demand()
    {
        var failed = Create with { Error = ErrorCode.NoAuth };

        Assert.EndsWith("result=failure\n", TextOf(failed), StringComparison.Ordinal);
        Assert.Contains(" ERROR o.a.z", TextOf(failed), StringComparison.Ordinal);
        Assert.EndsWith("result=failure\treason=NoAuth\n", TextOf(failed, hasReasons: true), StringComparison.Ordinal);
    }

    [Fact]
    public void A_path_cannot_forge_a_line()
    {
        var forged = Create with { Path = "/a\n2026\tuser=eve\r\0\u0085\\é"u8.ToArray() };

        Assert.Equal(
            Begin + "operation=create\tznode=/a\\n2026\\tuser=eve\\r\\x00\\x85\\é\tznode_type=ephemeral\tresult=success\n", TextOf(forged));
    }

    [Fact]
    public void CVE_2026_84439_neither_a_user_nor_an_ACL_can_forge_a_field()
    {
        var forged = new AuditRecord(OpCode.SetAcl, 1)
        {
            Address = "::1",
            Identities = [new ProvedIdentity("digest", "eve\tforged=user:hash")],
            Path = "/a"u8.ToArray(),
            Acl = new Bytes().Acl(new AclLine(31, "digest", "bob\tforged=acl:hash")).ToArray()[4..],
        };

        var line = TextOf(forged);

        Assert.Contains("\tuser=eve\\tforged=user\t", line, StringComparison.Ordinal);
        Assert.Contains("\tacl=digest:bob\\tforged=acl:x:cdrwa\t", line, StringComparison.Ordinal);
    }

    [Fact]
    public void An_acl_has_neither_passwords_nor_their_hashes()
    {
        var acl = new Bytes().Acl(
            new AclLine(31, "world", "anyone"), new AclLine(3, "digest", "bob:hash="), new AclLine(16, "auth", "eve:secret"),
            new AclLine(1, "ip", "::1"), new AclLine(1, "auth", null)).ToArray()[4..];

        var line = TextOf(new AuditRecord(OpCode.SetAcl, 1) { Address = "::1", Path = "/a"u8.ToArray(), Acl = acl });

        Assert.Contains("\tacl=world:anyone:cdrwadigest:bob:x:rwauth:eve:x:aip:::1:rauth:null:r\t", line, StringComparison.Ordinal);
    }

    [Fact]
    public void Users_have_the_order_that_Apaches_server_was_seen_to_write()
    {
        ProvedIdentity[] identities =
        [
            new ProvedIdentity("ip", "127.0.0.1"),
            .. new[] { "ann", "bob", "carl", "dora", "eve", "fritz", "g" }.Select(name => new ProvedIdentity("digest", DigestOf(name))),
        ];

        Assert.Equal(["bob", "ann", "fritz", "dora", "127.0.0.1", "carl", "eve", "g"], AuditLine.UsersOf(identities));
    }

    [Fact]
    public void The_end_of_an_ephemeral_znode_is_the_servers_own_work()
    {
        var line = TextOf(new AuditRecord(OpCode.CloseSession, 0x1f) { Path = "/a"u8.ToArray() });

        Assert.EndsWith(
            $"session=0x1f\tuser={Environment.UserName}\toperation=ephemeralZNodeDeletionOnSessionCloseOrExpire\tznode=/a\t"
            + "result=success\n", line, StringComparison.Ordinal);
    }

    [Fact]
    public void As_json_a_line_is_one_object_with_a_list_of_users()
    {
        var line = TextOf(Create with { Path = "/\"\n"u8.ToArray() }, isJson: true);

        Assert.Equal(
            """{"time":"2026-03-01T07:30:12.045Z","session":"0x1f","user":["10.0.0.7"],"ip":"10.0.0.7","operation":"create","""
            + "\"znode\":\"/\\\"\\n\",\"znode_type\":\"ephemeral\",\"result\":\"success\"}\n", line);
    }

    private static string TextOf(AuditRecord record, bool isJson = false, bool hasReasons = false)
    {
        var format = new AuditFormat(isJson);
        format.Add(Time, AuditLine.Of(record, hasReasons));
        return Encoding.UTF8.GetString(format.Written);
    }

#pragma warning disable CA5350 // ZooKeeper's own digest.
    private static string DigestOf(string name) =>
        $"{name}:{Convert.ToBase64String(SHA1.HashData(Encoding.UTF8.GetBytes(name + ":pw")))}";
#pragma warning restore CA5350
}
