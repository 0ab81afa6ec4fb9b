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
/// <param name="Code">The code of its <see cref="FindingKind"/>. Another version may report an unknown one.</param>
/// <param name="Weight">How much it matters.</param>
/// <param name="What">What was found.</param>
/// <param name="Advice">What the operator can do; empty if nothing is wrong.</param>
[method: JsonConstructor]
internal sealed record Finding(string Code, Weight Weight, string What, string Advice)
{
    public Finding(FindingKind kind, Weight weight, string what, string advice)
        : this(kind.Code(), weight, what, advice)
    {
    }

    public static Finding Ok(string what) => new(FindingKind.Ok, Weight.Good, what, "");

    /// <summary>A finding that is no reason for a warning, but means that the view is partial.</summary>
    public static Finding Skipped(string what) => new(FindingKind.NotChecked, Weight.Good, $"Not checked: {what}", "");

    public static Finding Warn(FindingKind kind, string what, string advice) => new(kind, Weight.Warning, what, advice);

    public static Finding Fault(FindingKind kind, string what, string advice) => new(kind, Weight.Fault, what, advice);

    public override string ToString() => Weight switch
    {
        Weight.Good => $"ok       {What}",
        Weight.Warning => $"warning  {What}{Then}",
        _ => $"fault    {What}{Then}",
    };

    private string Then => Advice.Length > 0 ? $"\n         {Advice}" : "";
}
