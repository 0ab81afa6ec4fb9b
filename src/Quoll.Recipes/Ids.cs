namespace Quoll.Recipes;

/// <summary>Unique ids.</summary>
internal static class Ids
{
    [ThreadStatic]
    private static Random? _source;

    public static Guid New()
    {
        if (_source is not { } random)
            return Guid.NewGuid();
        Span<byte> bytes = stackalloc byte[16];
        random.NextBytes(bytes);
        return new Guid(bytes);
    }

    /// <summary>
    /// Makes the ids on this thread repeatable until the result is disposed of. Runs differ otherwise, since ids decide the order of names.
    /// </summary>
    public static IDisposable From(int seed)
    {
        _source = new Random(seed);
        return new End();
    }

    private sealed class End : IDisposable
    {
        public void Dispose() => _source = null;
    }
}
