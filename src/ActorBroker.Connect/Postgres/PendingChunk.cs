using ActorBroker.Connect.Capture;

namespace ActorBroker.Connect.Postgres;

/// <summary>A chunk of a table with a key, on its way into the stream.</summary>
/// <remarks>A watermark is written to the WAL after the chunk is read. The chunk stays in memory until the stream has passed the watermark,
/// and each change until then is applied to it. So its rows are exactly those of the position at which they are emitted.</remarks>
/// <param name="at">The table's position when the chunk was read. Whatever changes that position also voids the chunk.</param>
internal sealed class PendingChunk(CaptureContext capture, Chunk chunk, SnapshotPosition at, ulong watermark)
{
    private readonly SourceTable _table = chunk.Table;
    private readonly (string Shape, string Key) _columns = (chunk.Table.Shape, chunk.Table.KeySql);

    /// <summary>Stored before any change can alter the last row.</summary>
    private readonly SnapshotPosition _next = at.Following(chunk);
    private Dictionary<string, int>? _places;
    private bool _isVoid;

    public bool IsDue(ulong reached) => reached > watermark;

    public void Apply(in Change change, string shape)
    {
        if (change.Table.Id != _table.Id || _isVoid) return;
        _isVoid = change.Operation == "t" || (shape, change.Table.KeySql) != _columns;
        if (_isVoid) return;
        _places ??= chunk.Rows.Index().ToDictionary(each => IdOf(each.Item), each => each.Index);
        var id = IdOf(change.After ?? change.Before!);
        if (change.Operation != "u")
        {
            // The chunk must not emit a deleted row, and need not emit an inserted row, because the insert's record has all columns.
            if (_places.Remove(id, out var place)) chunk.Rows[place] = [];
        }
        else if (_places.TryGetValue(id, out var place))
        {
            var row = chunk.Rows[place];
            for (var i = 0; i < row.Length; i++) row[i] = change.After![i] == Change.Unchanged ? row[i] : change.After[i];
        }
    }

    /// <summary>Whether this chunk or a later one has the row of an update that was applied. If not, the row was inserted since.</summary>
    /// <param name="followsAsync">Compares the row's key with another.</param>
    /// <returns>Null if the chunk is of another table, or will not be emitted.</returns>
    public async Task<bool?> WillEmitAsync(Change update, Func<string[], Task<bool>> followsAsync)
    {
        if (update.Table.Id != _table.Id || _isVoid || !ReferenceEquals(capture.Progress[_table], at)) return null;
        return _places!.ContainsKey(IdOf(update.After!)) || (_next.After is { } last && await followsAsync(last));
    }

    /// <summary>Must be called between transactions, once the chunk is due.</summary>
    public async Task EmitAsync(CancellationToken ct)
    {
        var progress = capture.Progress;
        if (_isVoid || !ReferenceEquals(progress[_table], at)) return;

        // A truncate event also removes the inserts that were taken out of the chunk.
        if (!await capture.Database.TryAsync(() => capture.Layouts.PrepareSnapshotAsync(_table, chunk.Layout, ct), ct)) return;
        var origin = capture.SnapshotAt(progress.Next!.Value);
        foreach (var row in chunk.Rows.Where(row => row.Length > 0)) capture.Add(new(_table, origin, "r", After: row));
        progress[_table] = progress[_table] with { IsDone = _next.IsDone, After = _next.After };
    }

    private string IdOf(string?[] row) => string.Join('\0', _table.KeyOf(row)!);
}
