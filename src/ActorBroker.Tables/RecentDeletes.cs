using System.Runtime.InteropServices;
using System.Text.Json.Serialization;
using ActorBroker.Objects;

namespace ActorBroker.Tables;

/// <summary>A delete, as it is stored: in 24 little-endian bytes.</summary>
[StructLayout(LayoutKind.Sequential)]
internal readonly record struct KeyDelete(RowKey Key, long TimestampMs);

/// <summary>The files of a table's <see cref="RecentDeletes"/>.</summary>
internal sealed class DeleteFiles
{
    /// <summary>In the table's data folder, oldest first.</summary>
    [JsonPropertyName("names")]
    public List<string> Names { get; init; } = [];

    /// <summary>How many of them the table needs only until it has reached the <see cref="Ends"/>.</summary>
    [JsonPropertyName("due")]
    public int Due { get; set; }

    [JsonPropertyName("ends")]
    public long[] Ends { get; set; } = [];

    public static string UrlOf(string location, string name) => $"{location}/{TableFolder.Data}/{name}";

    public IEnumerable<string> UrlsIn(string location) => Names.Select(name => UrlOf(location, name));
}

/// <summary>Remembers a delete until the table has read all that was written before it. Until then, an older row of its key may still
/// arrive from another partition.</summary>
internal sealed class RecentDeletes(TableFolder folder, string location, KeyCache cache)
{
    /// <summary>Makes a batch drop the rows whose keys were deleted later.</summary>
    public async Task ApplyAsync(TableBatch batch, CancellationToken ct)
    {
        foreach (var url in batch.State.Keys.Deletes?.UrlsIn(location) ?? [])
        {
            var deletes = cache.Find(url) ?? cache.Offer(url, await ReadAsync(url, ct));
            foreach (var (key, timestampMs) in MemoryMarshal.Cast<byte, KeyDelete>(deletes))
            {
                if (batch.Changes.HasRival(key)) batch.Changes.Compete(key, timestampMs);
            }
        }
    }

    /// <summary>Stores the batch's deletes, and forgets those that are no longer needed.</summary>
    public async Task UpdateAsync(TableBatch batch, CancellationToken ct)
    {
        var (files, logEnds) = (batch.State.Keys.Deletes ?? new(), batch.Changes.LogEnds);
        if (TableTail.LagOf(batch.Offsets, logEnds) == 0)
        {
            Forget(files, files.Names.Count);
        }
        else
        {
            await AddAsync(files, [.. batch.Changes.CurrentDeletes], ct);
            if (TableTail.LagOf(batch.Offsets, files.Ends) == 0)
            {
                Forget(files, files.Due);
                (files.Due, files.Ends) = (files.Names.Count, logEnds);
            }
        }

        batch.State.Keys.Deletes = files.Names is [] ? null : files;
    }

    private async Task AddAsync(DeleteFiles files, KeyDelete[] deletes, CancellationToken ct)
    {
        if (deletes is []) return;
        var bytes = MemoryMarshal.AsBytes(deletes.AsSpan()).ToArray();
        var url = await folder.AddAsync(TableFolder.Data, "-deleted.keys", new MemoryStream(bytes), ct);
        cache.Offer(url, bytes);
        files.Names.Add(url[(url.LastIndexOf('/') + 1)..]);
    }

    private void Forget(DeleteFiles files, int count)
    {
        foreach (var url in files.UrlsIn(location).Take(count)) cache.Forget(url);
        files.Names.RemoveRange(0, count);
    }

    private async Task<byte[]> ReadAsync(string url, CancellationToken ct)
    {
        try
        {
            return await folder.ReadAsync(url, ct);
        }
        catch (ObjectStoreException missing) when (missing.Error == ObjectStoreError.NotFound)
        {
            // Iceberg's metadata does not name the file, so another engine may have deleted it. That must not stop the table for good.
            return [];
        }
    }
}
