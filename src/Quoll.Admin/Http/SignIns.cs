using System.Collections.Concurrent;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Http;
using Quoll.Core.Access;

namespace Quoll.Admin.Http;

/// <summary>A user who has signed in. The server forgets the password, and keeps the identities that it proves.</summary>
internal sealed class SignIn(ProvedIdentity[] identities, DateTimeOffset ends)
{
    public ProvedIdentity[] Identities => identities;

    public DateTimeOffset Ends => ends;

    /// <summary>The user may make changes until this time.</summary>
    public DateTimeOffset WritesUntil { get; set; }
}

/// <summary>The tokens of the users who have signed in.</summary>
internal sealed class SignIns
{
    private const int Max = 1000;
    private static readonly TimeSpan Lifetime = TimeSpan.FromHours(12);
    private readonly ConcurrentDictionary<string, SignIn> _byToken = new();

    /// <exception cref="ApiException">The token has ended.</exception>
    public SignIn Find(string token) => _byToken.TryGetValue(token, out var known) && known.Ends >= DateTimeOffset.UtcNow
        ? known
        : throw new ApiException(StatusCodes.Status401Unauthorized, "signed-out", "You are no longer signed in.");

    /// <summary>Returns a token for these identities.</summary>
    public string Add(ProvedIdentity[] identities)
    {
        var now = DateTimeOffset.UtcNow;
        foreach (var (old, ended) in _byToken)
        {
            if (ended.Ends < now)
                _byToken.TryRemove(old, out _);
        }

        if (_byToken.Count >= Max)
            throw new ApiException(StatusCodes.Status503ServiceUnavailable, "too-much", $"{Max} users are signed in already.");
        var token = RandomNumberGenerator.GetHexString(32, lowercase: true);
        _byToken[token] = new SignIn(identities, now + Lifetime);
        return token;
    }

    public void Remove(SignIn signIn)
    {
        foreach (var (token, known) in _byToken)
        {
            if (known == signIn)
                _byToken.TryRemove(token, out _);
        }
    }
}
