using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;

namespace ActorBroker.Objects;

/// <summary>Tells a table's writer that its topic was restored, and where the restored partitions ended.</summary>
/// <param name="Ends">By partition; -1 if it is unknown.</param>
internal sealed record TableRestore(string Cluster, long[] Ends);

/// <summary>A copy of a table's current metadata file.</summary>
internal sealed record MetadataCopy(string Name, byte[] Content);

/// <summary>A table that was found in the store.</summary>
/// <param name="Versions">The names of its metadata files, newest first.</param>
/// <param name="Metadata">The content of the first one.</param>
internal sealed record FoundTable(string[] Versions, JsonNode Metadata)
{
    /// <summary>The URL with which the paths of its files begin.</summary>
    public string? Location => (string?)Metadata["location"];
}

/// <summary>The objects from which an Iceberg table is continued when its connector's offsets, or its metadata file, are lost.</summary>
/// <remarks><code>
/// tables/CONNECTOR/TABLE/data, metadata    a table; each reset of the connector's offsets starts another
/// tables/CONNECTOR/restores                exists from a restore until the table has been continued
/// tables/CONNECTOR/metadata-copy           with an external catalog, whose engines may delete the original as an orphan
/// </code></remarks>
internal sealed class StoredTables(IObjectStore store, string connector)
{
    public const string Root = "tables", Restores = "restores";
    private const int MetadataBytesMax = 1 << 26, VersionDigits = 10;

    private string RestoresName => $"{Root}/{connector}/{Restores}";

    private string CopyName => $"{Root}/{connector}/metadata-copy";

    /// <summary>The content of <see cref="Restores"/> for a table that is new in its store.</summary>
    public static byte[] Encode(TableRestore restore) => CheckedObjects.Encode([restore], StoredTablesJson.Default.TableRestoreArray);

    /// <returns>The restores that the table's writer may not have seen, oldest first.</returns>
    public async Task<TableRestore[]> ReadRestoresAsync(CancellationToken ct) =>
        await store.ReadJsonAsync(RestoresName, StoredTablesJson.Default.TableRestoreArray, ct).ConfigureAwait(false) ?? [];

    public async Task AddRestoreAsync(TableRestore restore, CancellationToken ct)
    {
        var earlier = (await ReadRestoresAsync(ct).ConfigureAwait(false)).Where(each => each.Cluster != restore.Cluster);
        await store.PutJsonAsync(RestoresName, [.. earlier, restore], StoredTablesJson.Default.TableRestoreArray, ct).ConfigureAwait(false);
    }

    public Task ForgetRestoresAsync(CancellationToken ct) => store.DeleteAsync([RestoresName], ct);

    public Task CopyMetadataAsync(string url, byte[] content, CancellationToken ct) =>
        store.PutJsonAsync(CopyName, new(store.NameOf(url)!, content), StoredTablesJson.Default.MetadataCopy, ct);

    /// <summary>Writes the copied metadata file again if it has been deleted.</summary>
    public async Task RecoverMetadataAsync(CancellationToken ct)
    {
        if (await store.ReadJsonAsync(CopyName, StoredTablesJson.Default.MetadataCopy, ct).ConfigureAwait(false) is { } copy
            && copy.Name.StartsWith($"{Root}/{connector}/", StringComparison.Ordinal)
            && await store.StatAsync(copy.Name, ct).ConfigureAwait(false) is null)
        {
            await store.PutAsync(copy.Name, copy.Content, ct).ConfigureAwait(false);
        }
    }

    /// <summary>A metadata file is written after all files that it names, so it is a whole table even if it was never committed.</summary>
    /// <returns>The table that was written last; null if none has readable metadata.</returns>
    public async Task<FoundTable?> FindNewestAsync(CancellationToken ct)
    {
        await RecoverMetadataAsync(ct).ConfigureAwait(false);
        List<FoundTable> tables = [];
        foreach (var table in await store.ListFoldersAsync($"{Root}/{connector}", ct).ConfigureAwait(false))
        {
            var files = store.ListAsync($"{Root}/{connector}/{table}/metadata", ct).Select(file => file.Name).Where(IsWritersMetadata);
            string[] versions = [.. (await files.ToListAsync(ct).ConfigureAwait(false)).OrderDescending(StringComparer.Ordinal)];
            for (var i = 0; i < versions.Length; i++)
            {
                if (Parse(await store.TryReadAllAsync(versions[i], MetadataBytesMax, ct).ConfigureAwait(false)) is not { } json) continue;
                tables.Add(new(versions[i..], json));
                break;
            }
        }

        return tables.MaxBy(table => (long)table.Metadata["last-updated-ms"]!);
    }

    /// <summary>An external catalog writes its own files into the same folder, with shorter version numbers.</summary>
    private static bool IsWritersMetadata(string name) => name.EndsWith(".metadata.json", StringComparison.Ordinal)
        && name[(name.LastIndexOf('/') + 1)..].Split('-') is [{ Length: VersionDigits }, _, _];

    private static JsonObject? Parse(byte[]? bytes)
    {
        try
        {
            return bytes is not null && JsonNode.Parse(bytes) is JsonObject json
                && json["last-updated-ms"]?.GetValueKind() == JsonValueKind.Number ? json : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}

[JsonSourceGenerationOptions(RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(TableRestore[]))]
[JsonSerializable(typeof(MetadataCopy))]
internal sealed partial class StoredTablesJson : JsonSerializerContext;
