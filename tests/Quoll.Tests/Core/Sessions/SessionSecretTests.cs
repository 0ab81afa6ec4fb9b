using Quoll.Core;
using Quoll.Core.Sessions;
using Quoll.Tools.Survey;

namespace Quoll.Tests.Core.Sessions;

public sealed class SessionSecretTests
{
    private static readonly byte[] Secret = [.. "a secret of the servers"u8];

    [Fact]
    public void With_a_secret_nobody_else_can_compute_the_password_of_a_session()
    {
        var driver = Driver(new SessionSecret(Secret, SecretUse.Require));
        var client = driver.Connect();
        var apaches = new byte[SessionPassword.Length];
        SessionPassword.Write(client.SessionId, apaches);

        Assert.Equal(0, driver.Reattach(client, apaches).SessionId);
        Assert.Equal(0, Driver(new SessionSecret([.. Secret, 1], SecretUse.Require)).Reattach(client).SessionId);
        Assert.False(client.IsClosed);
        Assert.Equal(client.SessionId, driver.Reattach(client).SessionId);
    }

    /// <summary>An ensemble gets a secret in three steps, one server after the other, while sessions move from server to server.</summary>
    [Fact]
    public void Each_step_to_a_secret_accepts_the_passwords_of_the_steps_beside_it()
    {
        SessionSecret?[] steps =
        [
            null, new(Secret, SecretUse.Accept), new(Secret, SecretUse.Give), new(Secret, SecretUse.Require),
        ];
        Span<byte> password = stackalloc byte[SessionPassword.Length];
        for (var step = 0; step < steps.Length; step++)
        {
            new SessionPasswords(steps[step]).Write(7, password);
            Assert.True(new SessionPasswords(steps[step]).Matches(7, password));
            Assert.False(new SessionPasswords(steps[step]).Matches(8, password));
            if (step > 0)
                Assert.True(new SessionPasswords(steps[step - 1]).Matches(7, password), $"step {step} gives, {step - 1} refuses");
            if (step < steps.Length - 1)
                Assert.True(new SessionPasswords(steps[step + 1]).Matches(7, password), $"step {step} gives, {step + 1} refuses");
        }
    }

    [Fact]
    public void Reports_predict_refused_passwords_and_have_no_fingerprint_before_clients_get_such_passwords()
    {
        SessionSecret?[] all = [null, .. Enum.GetValues<SecretUse>().Select(use => new SessionSecret(Secret, use))];
        var password = new byte[SessionPassword.Length];
        foreach (var giver in all)
        {
            new SessionPasswords(giver).Write(7, password);
            Assert.All(all, taker => Assert.NotEqual(
                new SessionPasswords(taker).Matches(7, password),
                SecretReport.Of(taker).Refuses(SecretReport.Of(giver))));
        }

        Assert.Null(SecretReport.Of(new SessionSecret(Secret, SecretUse.Accept)).Fingerprint);
    }

    private static PeerDriver Driver(SessionSecret secret) => new(new PeerOptions { SessionSecret = secret });
}
