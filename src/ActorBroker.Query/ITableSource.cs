using ActorBroker.Cli;
using ActorBroker.Client;
using ActorBroker.Tables.Catalogs;

namespace ActorBroker.Query;

/// <summary>Reads a range of an object.</summary>
/// <returns>The bytes read: fewer than requested only at its end.</returns>
internal delegate Task<int> ReadRange(string name, long position, Memory<byte> into, CancellationToken ct);

/// <summary>Where a query finds tables and schemas.</summary>
internal interface ITableSource : IDisposable
{
    /// <summary>Null selects the same registry as <c>consume</c> does.</summary>
    string? RegistryUrl { get; }

    /// <returns>Null if the topic has no table.</returns>
    Task<StoredTable?> FindAsync(TopicDescription topic, CancellationToken ct);

    /// <inheritdoc cref="TableLocator.LossesAsync"/>
    Task<string?> LossesAsync(TopicDescription topic, CancellationToken ct);
}

/// <summary>The committed version of a table.</summary>
/// <param name="Location">The URL of its object store.</param>
/// <param name="Folder">Set if that is a folder on this machine, so that nothing is downloaded.</param>
internal sealed record StoredTable(string MetadataUrl, string Location, ReadRange ReadAsync, string? Folder = null)
{
    /// <summary>Null if it is read through a catalog.</summary>
    public Objects.IObjectStore? Store { get; init; }

    /// <exception cref="CliException">The table belongs to another topic of this name.</exception>
    public static string LocationOf(string metadataUrl, TopicDescription topic) =>
        metadataUrl.LastIndexOf($"/{TableLocator.FolderOf(topic.Name, topic.Id)}", StringComparison.Ordinal) is > 0 and var end
            ? metadataUrl[..end]
            : throw new CliException($"the table {topic.Name} belongs to another topic: --catalog and --bootstrap must name one cluster");
}
