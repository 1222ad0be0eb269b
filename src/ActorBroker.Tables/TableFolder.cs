using System.Globalization;
using ActorBroker.Connect;
using ActorBroker.Objects;

namespace ActorBroker.Tables;

/// <summary>A table's objects. Each name begins with the one table version that can add the file, and is unique to its writer.</summary>
/// <remarks>If a file is unreferenced after its version has been committed, no later version can reference it. Deleting it therefore needs
/// neither a clock nor a lock.</remarks>
internal sealed class TableFolder(IObjectStore store, string location, Guid writer)
{
    public const string Data = "data", Metadata = "metadata";
    private int _count;

    /// <summary>The version that is being written.</summary>
    public long NextVersion { get; set; }

    /// <summary>The folder that holds a connector's current table, and the tables that it wrote before its offsets were reset.</summary>
    public static string ParentOf(string connector) => $"{StoredTables.Root}/{connector}";

    /// <returns>The version in the file's name; <see cref="long.MaxValue"/> for a file that no table writer created.</returns>
    public static long VersionOf(string url) =>
        url[(url.LastIndexOf('/') + 1)..].Split('-') is [{ Length: 10 } digits, { Length: 32 }, ..]
        && long.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var version) ? version : long.MaxValue;

    /// <summary>Whether a folder of the store is that of another table of the same connector.</summary>
    public bool IsOtherBuild(string folder) =>
        NameOf(location) is var own && folder != own && folder.Split('/').SkipLast(1).SequenceEqual(own.Split('/').SkipLast(1));

    /// <returns>The new file's URL.</returns>
    public async Task<string> AddAsync(string folder, string ending, Stream content, CancellationToken ct)
    {
        var url = $"{location}/{folder}/{NextVersion:D10}-{writer:N}-{_count++}{ending}";
        content.Position = 0;
        await store.PutAsync(NameOf(url), content, ct);
        return url;
    }

    public Task PutAsync(string url, byte[] content, CancellationToken ct) => store.PutAsync(NameOf(url), content, ct);

    public Task<byte[]> ReadAsync(string url, CancellationToken ct) => store.ReadAllAsync(NameOf(url), ByteSizes.GiB, ct);

    /// <summary>Lists the table's files. The URLs have the same scheme and root as the table's location, because a file is deleted unless
    /// the manifests name exactly its URL.</summary>
    public IAsyncEnumerable<string> ListAsync(CancellationToken ct) =>
        store.ListAsync(NameOf(location), ct).Select(found => $"{store.RootOf(location)}/{found.Name}");

    public Task DeleteAsync(IEnumerable<string> urls, CancellationToken ct) => store.DeleteAsync([.. urls.Select(NameOf)], ct);

    private string NameOf(string url) => store.NameOf(url)
        ?? throw new ConnectorException($"the table is at {location}, but this worker's object store is {store.EngineLocation}. Iceberg's "
            + "paths are absolute: copy all its files there, restore broker.object-store.url, or start a new table with "
            + Connect.Running.KnownLosses.ResetCommand(location.Split('/')[^2]));
}
