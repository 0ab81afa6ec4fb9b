namespace Quoll.Tests.Core.Zab;

/// <summary>Lines for a <c>reconfig</c> of a <see cref="SteppedEnsemble"/>.</summary>
internal static class ServerLines
{
    public static string Line(long id, string role = "participant") => $"server.{id}=host{id}:2888:3888:{role};2181";
}
