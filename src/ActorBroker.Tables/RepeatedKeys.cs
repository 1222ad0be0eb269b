using System.Runtime.InteropServices;

namespace ActorBroker.Tables;

/// <summary>Repairs a table of a release before 2.0, which kept a row of a key for each partition that the key had been in.</summary>
internal sealed class RepeatedKeys(TableFolder folder, FileSet files, KeyIndex index)
{
    /// <summary>Bounds the memory. A larger table takes several passes, each for a share of the hashes.</summary>
    private const int KeysPerPass = 4_000_000;

    /// <returns>Whether any row was deleted.</returns>
    public async Task<bool> DeleteOlderRowsAsync(CancellationToken ct)
    {
        var (passes, hasDeleted) = ((ulong)(files.Data.Sum(file => file.Rows) / KeysPerPass) + 1, false);
        for (var pass = 0UL; pass < passes; pass++)
        {
            if (await FindRepeatedAsync(pass, passes, ct) is not { Count: > 0 } repeated) continue;
            foreach (var older in (await FindOlderRowsAsync(repeated, ct)).GroupBy(row => row.File, row => row.Position))
            {
                var isDeleted = await PositionDeletes.ReadAsync(folder, older.Key, files.DeletesOf(older.Key), ct);
                await index.DeleteAsync(older.Key, isDeleted, [.. older], ct);
                hasDeleted = true;
            }
        }

        return hasDeleted;
    }

    /// <returns>The first 64 bits of the hashes that occur in several partitions, if only in deleted rows.</returns>
    private async Task<HashSet<ulong>> FindRepeatedAsync(ulong pass, ulong passes, CancellationToken ct)
    {
        Dictionary<ulong, int> partitions = [];
        HashSet<ulong> repeated = [];
        foreach (var file in files.Data)
        {
            foreach (var (low, _, partition) in MemoryMarshal.Cast<byte, RowKey>(await index.KeysOfAsync(file, ct)))
            {
                if (low % passes == pass && !partitions.TryAdd(low, partition) && partitions[low] != partition) repeated.Add(low);
            }
        }

        return repeated;
    }

    private async Task<List<StoredRow>> FindOlderRowsAsync(HashSet<ulong> repeated, CancellationToken ct)
    {
        Dictionary<RowKey, StoredRow> newest = [];
        List<StoredRow> older = [];
        foreach (var file in files.Data)
        {
            var keys = await index.KeysOfAsync(file, ct);
            var positions = Enumerable.Range(0, (int)file.Rows).Where(row => repeated.Contains(KeyIndex.KeyAt(keys, row).Low)).ToList();
            if (positions is []) continue;
            positions.RemoveAll((await PositionDeletes.ReadAsync(folder, file, files.DeletesOf(file), ct)).Get);
            foreach (var (position, timestampMs) in positions.Zip(await index.TimestampsAsync(file, positions, ct)))
            {
                var key = KeyIndex.KeyAt(keys, position);
                var row = new StoredRow(file, position, new(timestampMs, key.Partition));
                if (newest.TryGetValue(key.InAnyPartition(), out var other))
                {
                    if (other.Version.IsAfter(row.Version)) (row, other) = (other, row);
                    older.Add(other);
                }

                newest[key.InAnyPartition()] = row;
            }
        }

        return older;
    }

    private readonly record struct StoredRow(TableFile File, int Position, KeyVersion Version);
}
