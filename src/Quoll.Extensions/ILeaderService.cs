using Quoll.Recipes;

namespace Quoll.Extensions;

/// <summary>A service that runs on one host at a time.</summary>
public interface ILeaderService
{
    /// <summary>Runs while this host leads. Make changes that must not be made by two hosts through <see cref="LockHandle.Fenced"/>, or
    /// with the fencing token: a host that was suspended may learn late that another one leads.</summary>
    /// <param name="leadership">The lock that this host holds as the leader.</param>
    /// <param name="cancellationToken">Fires when this host may have lost leadership, or begins to stop. Return soon
    /// after.</param>
    Task ExecuteAsync(LockHandle leadership, CancellationToken cancellationToken);
}
