using System.Text.Json.Serialization;

namespace Quoll.Tools.Findings;

/// <summary>How much a finding matters. The HTTP API writes these names, and <c>view</c> the numbers.</summary>
internal enum Weight
{
    [JsonStringEnumMemberName("ok")]
    Good,

    [JsonStringEnumMemberName("warn")]
    Warning,

    [JsonStringEnumMemberName("fault")]
    Fault,
}

/// <summary>A result of a check. <c>quoll doctor</c> and the console show it.</summary>
/// <param name="Weight">How much it matters.</param>
/// <param name="What">What was found.</param>
/// <param name="Advice">What the operator can do; empty if nothing is wrong.</param>
internal sealed record Finding(Weight Weight, string What, string Advice)
{
    /// <summary>The check could not run. Not public, so that it stays out of the JSON.</summary>
    internal bool IsSkipped { get; private init; }

    public static Finding Ok(string what) => new(Weight.Good, what, "");

    /// <summary>A finding that is no reason for a warning, but means that the view is partial.</summary>
    public static Finding Skipped(string what) => Ok($"Not checked: {what}") with { IsSkipped = true };

    public static Finding Warn(string what, string advice) => new(Weight.Warning, what, advice);

    public static Finding Fault(string what, string advice) => new(Weight.Fault, what, advice);

    public override string ToString() => Weight switch
    {
        Weight.Good => $"ok       {What}",
        Weight.Warning => $"warning  {What}{Then}",
        _ => $"fault    {What}{Then}",
    };

    private string Then => Advice.Length > 0 ? $"\n         {Advice}" : "";
}
