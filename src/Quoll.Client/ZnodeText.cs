using System.Text;

namespace Quoll.Client;

/// <summary>Creates and sets znodes with text, stored in UTF-8. <see cref="Znode.Text"/> reads it.</summary>
/// <remarks>As extension methods, these never compete with the methods for bytes, for example if the data is <c>default</c>.</remarks>
public static class ZnodeText
{
    /// <summary>Creates a znode with text as its data.</summary>
    /// <inheritdoc cref="ZooKeeperClient.CreateAsync" path="/exception"/>
    public static ValueTask<CreateResult> CreateAsync(
        this ZooKeeperClient client, string path, string text, CreateOptions options = default,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        return client.CreateAsync(path, Encode(text), options, cancellationToken);
    }

    /// <summary>Creates a znode with text as its data; returns null if it already exists.</summary>
    /// <inheritdoc cref="ZooKeeperClient.TryCreateAsync" path="/exception"/>
    public static ValueTask<CreateResult?> TryCreateAsync(
        this ZooKeeperClient client, string path, string text, CreateOptions options = default,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        return client.TryCreateAsync(path, Encode(text), options, cancellationToken);
    }

    /// <summary>Sets a znode's data to text if its version is <paramref name="version"/>; -1 stands for any version.</summary>
    /// <inheritdoc cref="ZooKeeperClient.SetAsync" path="/exception"/>
    public static ValueTask<Protocol.Records.Stat> SetAsync(
        this ZooKeeperClient client, string path, string text, int version = -1, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        return client.SetAsync(path, Encode(text), version, cancellationToken);
    }

    /// <summary>Sets a znode's data to text. If the znode is missing, creates it, with its missing parents.</summary>
    /// <inheritdoc cref="ZooKeeperClient.PutAsync" path="/exception"/>
    public static ValueTask<Protocol.Records.Stat> PutAsync(
        this ZooKeeperClient client, string path, string text, IReadOnlyList<AclEntry>? acl = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        return client.PutAsync(path, Encode(text), acl, cancellationToken);
    }

    /// <summary>Creates a znode with text as its data.</summary>
    public static Transaction Create(this Transaction transaction, string path, string text, CreateOptions options = default)
    {
        ArgumentNullException.ThrowIfNull(transaction);
        return transaction.Create(path, Encode(text), options);
    }

    /// <summary>Sets a znode's data to text if its version is <paramref name="version"/>; -1 stands for any version.</summary>
    public static Transaction Set(this Transaction transaction, string path, string text, int version = -1)
    {
        ArgumentNullException.ThrowIfNull(transaction);
        return transaction.Set(path, Encode(text), version);
    }

    private static ReadOnlyMemory<byte> Encode(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        return Encoding.UTF8.GetBytes(text);
    }
}
