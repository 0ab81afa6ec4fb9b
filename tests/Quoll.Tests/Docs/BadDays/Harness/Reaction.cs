namespace Quoll.Tests.Docs.BadDays;

/// <summary>The reaction of an example to a bad day.</summary>
public sealed record Reaction(string Description)
{
    public static Reaction GoesOn { get; } = new("goes on");

    public static Reaction Returns { get; } = new("returns");

    public static Reaction IsCancelled { get; } = new("is cancelled");

    public static Reaction Throws<T>()
        where T : Exception => new($"throws {typeof(T).Name}");

    /// <summary>The reaction of an example that has ended, with or without an exception.</summary>
    public static Reaction Of(Exception? failure) => failure switch
    {
        null => Returns,
        OperationCanceledException => IsCancelled,
        _ => new($"throws {failure.GetType().Name}"),
    };
}
