namespace Quoll.Interop;

/// <summary>
/// The test sets these keys on a real server, and would fail if the server ignored any one of them. The names are those of
/// docs/reference/keys.md. <see cref="Config.SupportedKeyTests"/> compares the two lists.
/// </summary>
[AttributeUsage(AttributeTargets.Method, AllowMultiple = true)]
public sealed class KeysAttribute(params string[] names) : Attribute
{
    public IReadOnlyList<string> Names => names;
}
