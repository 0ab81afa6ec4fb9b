using System.Text;
using Quoll.Client;

namespace Quoll.Recipes;

/// <summary>Fenced writes whose data is text, which is stored as UTF-8.</summary>
public static class FencedText
{
    /// <inheritdoc cref="FencedClient.CreateAsync"/>
    public static ValueTask<string> CreateAsync(
        this FencedClient fenced, string path, string text, CreateOptions options = default,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(fenced);
        return fenced.CreateAsync(path, Encode(text), options, cancellationToken);
    }

    /// <inheritdoc cref="FencedClient.CreateConfirmedAsync"/>
    public static ValueTask<string> CreateConfirmedAsync(
        this FencedClient fenced, string path, string text, CreateOptions options = default,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(fenced);
        return fenced.CreateConfirmedAsync(path, Encode(text), options, cancellationToken);
    }

    /// <inheritdoc cref="FencedClient.SetAsync"/>
    public static ValueTask<Protocol.Records.Stat> SetAsync(
        this FencedClient fenced, string path, string text, int version = -1,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(fenced);
        return fenced.SetAsync(path, Encode(text), version, cancellationToken);
    }

    /// <inheritdoc cref="FencedClient.PutAsync"/>
    public static ValueTask PutAsync(
        this FencedClient fenced, string path, string text, IReadOnlyList<AclEntry>? acl = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(fenced);
        return fenced.PutAsync(path, Encode(text), acl, cancellationToken);
    }

    /// <inheritdoc cref="FencedClient.SetConfirmedAsync"/>
    public static ValueTask<Protocol.Records.Stat> SetConfirmedAsync(
        this FencedClient fenced, string path, string text, int version = -1,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(fenced);
        return fenced.SetConfirmedAsync(path, Encode(text), version, cancellationToken);
    }

    private static ReadOnlyMemory<byte> Encode(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        return Encoding.UTF8.GetBytes(text);
    }
}
