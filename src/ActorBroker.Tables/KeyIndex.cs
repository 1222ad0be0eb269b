using System.Runtime.InteropServices;
using ActorBroker.Connect;

namespace ActorBroker.Tables;

/// <summary>Finds the stored rows that a batch replaces, by scanning the key file of each data file.</summary>
/// <remarks>Key files that do not fit the worker's cache are read again for each commit.</remarks>
internal sealed class KeyIndex(TableContext site, TableFolder folder, FileSet files) : IDisposable
{
    private readonly Dictionary<string, byte[]> _cached = [];

    public Task AddAsync(TableFile file, byte[] keys, CancellationToken ct) => folder.PutAsync(file.KeysPath, Cache(file, keys), ct);

    public void Forget(TableFile file) => site.ReleaseKeys(_cached.Remove(file.Path, out var keys) ? keys.Length : 0);

    /// <summary>Deletes the replaced rows, after giving the batch the values that it left unchanged.</summary>
    public async Task ApplyAsync(TableBatch batch, CancellationToken ct)
    {
        if (batch.Changes.Count == 0) return;
        foreach (var file in files.Data.ToArray())
        {
            var keys = _cached.GetValueOrDefault(file.Path) ?? Cache(file, await folder.ReadAsync(file.KeysPath, ct));
            if (keys.Length != file.Rows * RowKey.Bytes) throw new ConnectorException($"{file.KeysPath} does not have {file.Rows} keys");
            var replaced = Find(keys, batch.Changes);
            if (replaced.Count == 0) continue;
            var isDeleted = await PositionDeletes.ReadAsync(folder, file, files.DeletesOf(file), ct);
            replaced.RemoveAll(isDeleted.Get);
            if (replaced.Count == 0) continue;
            await InheritAsync(file, keys, replaced.FindAll(row => batch.Changes.Incomplete.ContainsKey(KeyAt(keys, row))), batch, ct);
            foreach (var row in replaced) isDeleted[row] = true;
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

        batch.Changes.Inherit(batch.Rows);
    }

    public void Dispose()
    {
        site.ReleaseKeys(_cached.Values.Sum(keys => keys.LongLength));
        _cached.Clear();
    }

    private static RowKey KeyAt(byte[] keys, int row) => MemoryMarshal.Read<RowKey>(keys.AsSpan(row * RowKey.Bytes));

    private static List<int> Find(byte[] keys, KeyChanges changes)
    {
        List<int> rows = [];
        for (var row = 0; row < keys.Length / RowKey.Bytes; row++)
        {
            if (changes.Replaces(KeyAt(keys, row))) rows.Add(row);
        }

        return rows;
    }

    private byte[] Cache(TableFile file, byte[] keys) => site.TryReserveKeys(keys.Length) ? _cached[file.Path] = keys : keys;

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
                var (row, columns) = batch.Changes.Incomplete[KeyAt(keys, position)];
                foreach (var index in columns) batch.Rows.Root.Children[index].Copy(row, stored.Root.Children[index], position - start);
            }

            start += group.Rows;
        }
    }
}
