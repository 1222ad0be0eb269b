using System.Collections;
using System.Runtime.InteropServices;
using ActorBroker.Objects;

namespace ActorBroker.Tables;

/// <summary>Finds the stored rows that a batch replaces, by scanning each data file's key file, which has the <c>RowKey</c> of each of its
/// rows.</summary>
/// <remarks>Key files that do not fit the worker's cache are read again for each commit. Iceberg's metadata does not
/// name them, so another engine may delete them as orphans; they are then computed again from their data files.</remarks>
/// <param name="location">The table's.</param>
internal sealed class KeyIndex(TableContext tableContext, TableFolder folder, FileSet files, string location) : IDisposable
{
    private readonly KeyCache _cache = new(tableContext);

    public static RowKey KeyAt(byte[] keys, int row) => MemoryMarshal.Read<RowKey>(keys.AsSpan(row * RowKey.Bytes));

    public Task AddAsync(TableFile file, byte[] keys, CancellationToken ct) =>
        folder.PutAsync(file.KeysPath, _cache.Offer(file.Path, keys), ct);

    public void Forget(TableFile file) => _cache.Forget(file.Path);

    /// <summary>Leaves each key of the batch one row or none: deletes the stored rows that the batch replaces, and makes the batch drop
    /// those of its rows for which another partition had a newer record.</summary>
    public async Task ApplyAsync(TableBatch batch, CancellationToken ct)
    {
        var deletes = new RecentDeletes(folder, location, _cache);
        if (batch.Changes.Count > 0)
        {
            batch.Changes.FindNewest();
            await deletes.ApplyAsync(batch, ct);
            foreach (var file in files.Data.ToArray()) await ApplyAsync(batch, file, ct);
        }

        await deletes.UpdateAsync(batch, ct);
    }

    /// <param name="isDeleted">The file's present deletes.</param>
    public async Task DeleteAsync(TableFile file, BitArray isDeleted, List<int> rows, CancellationToken ct)
    {
        if (rows is []) return;
        foreach (var row in rows) isDeleted[row] = true;
        if (isDeleted.HasAllSet())
        {
            files.Remove(file);
            Forget(file);
        }
        else
        {
            files.Add(await PositionDeletes.WriteAsync(folder, file, isDeleted, ct));
        }
    }

    /// <param name="positions">In ascending order.</param>
    /// <returns>The record timestamps of these rows in milliseconds, with -1 for none.</returns>
    public async Task<List<long>> TimestampsAsync(TableFile file, List<int> positions, CancellationToken ct)
    {
        if (positions is []) return [];
        await using var reader = await DataFileReader.OpenAsync(await folder.ReadAsync(file.Path, ct), ct);
        var (start, found) = (0, new List<long>(positions.Count));
        foreach (var group in reader.Groups.TakeWhile(_ => found.Count < positions.Count))
        {
            var rows = new RowBuffer([.. IcebergSchema.RecordColumns.TakeWhile(column => column.Id <= IcebergSchema.TimestampId)]);
            if (positions[found.Count] < start + group.Rows) await reader.ReadAsync(group.Number, rows, ct);
            while (found.Count < positions.Count && positions[found.Count] - start is var row && row < group.Rows)
            {
                found.Add(rows.Timestamp.Has(row) ? rows.Timestamp[row] / TimeSpan.MicrosecondsPerMillisecond : -1);
            }

            rows.Release();
            start += group.Rows;
        }

        return found;
    }

    public async ValueTask<byte[]> KeysOfAsync(TableFile file, CancellationToken ct) =>
        _cache.Find(file.Path) ?? _cache.Offer(file.Path, await ReadAsync(file, ct));

    public async Task<byte[]> ReadAsync(TableFile file, CancellationToken ct)
    {
        try
        {
            var stored = await folder.ReadAsync(file.KeysPath, ct);
            if (stored.Length == file.Rows * RowKey.Bytes) return stored;
        }
        catch (ObjectStoreException missing) when (missing.Error == ObjectStoreError.NotFound)
        {
            // The keys are computed again.
        }

        List<RowKey> keys = [];
        await using var reader = await DataFileReader.OpenAsync(await folder.ReadAsync(file.Path, ct), ct);
        foreach (var group in reader.Groups)
        {
            var rows = new RowBuffer(IcebergSchema.RecordColumns);
            await reader.ReadAsync(group.Number, rows, ct);
            keys.AddRange(Enumerable.Range(0, rows.Count).Select(row => RowKey.Of((int)rows.Partition[row], rows.Key.BytesAt(row).Span)));
            rows.Release();
        }

        Check.That(keys.Count == file.Rows);
        var bytes = MemoryMarshal.AsBytes(CollectionsMarshal.AsSpan(keys)).ToArray();
        await folder.PutAsync(file.KeysPath, bytes, ct);
        return bytes;
    }

    public void Dispose() => _cache.Dispose();

    private static void Inherit(TableBatch batch, int row, UnchangedField field, RowBuffer stored, int from)
    {
        foreach (var column in field.Columns)
        {
            // A later record of the batch may have dropped the column.
            if (stored.Root.Children.Find(each => each.Id == column.Id) is { } same) column.Copy(row, same, from);
        }

        batch.Errors.Inherit(row, field.Name, stored, from);
    }

    private static List<int> Find(byte[] keys, KeyChanges changes)
    {
        List<int> rows = [];
        for (var row = 0; row < keys.Length / RowKey.Bytes; row++)
        {
            if (changes.Concerns(KeyAt(keys, row))) rows.Add(row);
        }

        return rows;
    }

    /// <summary>Deletes a file's replaced rows, after copying from them the unchanged values that the batch's updates omit.</summary>
    private async Task ApplyAsync(TableBatch batch, TableFile file, CancellationToken ct)
    {
        var (keys, changes) = (await KeysOfAsync(file, ct), batch.Changes);
        var replaced = Find(keys, changes);
        if (replaced.Count == 0) return;
        var isDeleted = await PositionDeletes.ReadAsync(folder, file, files.DeletesOf(file), ct);
        replaced.RemoveAll(isDeleted.Get);
        var rivals = replaced.FindAll(row => changes.HasRival(KeyAt(keys, row)));
        var newer = rivals.Zip(await TimestampsAsync(file, rivals, ct))
            .Where(each => changes.Compete(KeyAt(keys, each.First), each.Second)).Select(each => each.First).ToHashSet();
        replaced.RemoveAll(newer.Contains);

        // A row of another partition passes nothing on, because later changes in that partition may still be unread.
        await InheritAsync(file, keys, replaced.FindAll(row => changes.Incomplete.ContainsKey(KeyAt(keys, row))), batch, ct);
        await DeleteAsync(file, isDeleted, replaced, ct);
    }

    private async Task InheritAsync(TableFile file, byte[] keys, List<int> positions, TableBatch batch, CancellationToken ct)
    {
        if (positions.Count == 0) return;
        await using var reader = await DataFileReader.OpenAsync(await folder.ReadAsync(file.Path, ct), ct);
        var start = 0;
        foreach (var group in reader.Groups)
        {
            RowBuffer? stored = null;
            foreach (var position in positions.FindAll(position => position >= start && position < start + group.Rows))
            {
                if (stored is null) await reader.ReadAsync(group.Number, stored = new(batch.Rows.Columns), ct);
                var (row, fields) = batch.Changes.Incomplete[KeyAt(keys, position)];
                foreach (var field in fields) Inherit(batch, row, field, stored, position - start);
            }

            start += group.Rows;
        }
    }
}
