using System.Collections.Concurrent;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Http;
using Quoll.Core.Access;

namespace Quoll.Admin.Http;

/// <summary>A user who has signed in. The server forgets the password, and keeps the identities that it proves.</summary>
internal sealed class SignIn(string user, bool isKnown, ProvedIdentity[] identities, DateTimeOffset ends)
{
    public string User => user;

    /// <summary>False for a digest that no ACL names, which usually means a wrong password.</summary>
    public bool IsKnown => isKnown;

    public ProvedIdentity[] Identities => identities;

    public DateTimeOffset Ends => ends;

    /// <summary>The user may make changes until this time.</summary>
    public DateTimeOffset WritesUntil { get; set; }
}

/// <summary>The tokens of the users who have signed in.</summary>
internal sealed class SignIns
{
    /// <summary>Known and unknown users each have this limit, so wrong passwords sign out no known user.</summary>
    public const int Max = 1000;

    private static readonly TimeSpan Lifetime = TimeSpan.FromHours(12);
    private readonly ConcurrentDictionary<string, SignIn> _byToken = new();
    private readonly Lock _adding = new();

    /// <exception cref="ApiException">The token has ended.</exception>
    public SignIn Find(string token) => _byToken.TryGetValue(token, out var known) && known.Ends >= DateTimeOffset.UtcNow
        ? known
        : throw new ApiException(StatusCodes.Status401Unauthorized, "signed-out", "You are no longer signed in.");

    /// <summary>Returns a token. At the limit, the user with the most tokens loses the oldest one.</summary>
    public string Add(string user, bool isKnown, ProvedIdentity[] identities)
    {
        lock (_adding)
        {
            var now = DateTimeOffset.UtcNow;
            foreach (var (old, ended) in _byToken)
            {
                if (ended.Ends < now)
                    _byToken.TryRemove(old, out _);
            }

            var alike = _byToken.Values.Where(each => each.IsKnown == isKnown).ToList();
            if (alike.Count >= Max)
                Remove(alike.OrderBy(each => each.Ends).GroupBy(each => each.User).MaxBy(own => own.Count())!.First());
            var token = RandomNumberGenerator.GetHexString(32, lowercase: true);
            _byToken[token] = new SignIn(user, isKnown, identities, now + Lifetime);
            return token;
        }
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
