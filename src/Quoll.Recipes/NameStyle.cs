namespace Quoll.Recipes;

/// <summary>
/// The names that a recipe gives to its znodes. Quoll's recipes read all styles, but other clients on the same path read only their own.
/// </summary>
public enum NameStyle
{
    /// <summary>The names of Curator and of Go clients: <c>_c_</c>, an id, <c>-lock-</c> and the number.</summary>
    Curator,

    /// <summary>
    /// The names of kazoo: an id, <c>__lock__</c> and the number. As with kazoo, the path is permanent.
    /// </summary>
    Kazoo,

    /// <summary>
    /// For an election, the names of Curator's <c>LeaderSelector</c>, which ignores those of its <c>LeaderLatch</c>.
    /// For other recipes, the same as <see cref="Curator"/>.
    /// </summary>
    CuratorSelector,
}
