using ActorBroker.Connect.Capture;

namespace ActorBroker.Connect.Postgres;

/// <summary>Reads requested tables again, a chunk at a time, while their changes keep streaming.</summary>
/// <remarks>A chunk is read, and a watermark is then written to the WAL. The chunk stays in memory until the stream has passed the
/// watermark, and each change until then is applied to it. So its rows are exactly those of the position at which they are
/// emitted.</remarks>
internal sealed class IncrementalSnapshot(CaptureContext capture, SourceTable[] tables)
{
    private const int ChunkRowsMax = 10_000;
    private const long ChunkBytesMax = 8 * ByteSizes.MiB;
    private readonly Database _database = capture.Database;
    private readonly Queue<SourceTable> _tables = new(tables.Where(table => capture.Progress[table].Incremental is not null));

    /// <summary>Transactions that may have been streamed but are not visible yet. Null until the table is first checked.</summary>
    private HashSet<uint>? _writers;
    private Chunk? _chunk;
    private int _rowsThatFit = 100;

    public bool IsDue(ulong reached) => reached > _chunk?.Watermark;

    public void Apply(in Change change, string shape)
    {
        if (!_tables.TryPeek(out var current) || current.Id != change.Table.Id) return;
        _writers?.Add(change.Origin.Transaction!.Value);
        if (_chunk is not { IsStale: false } chunk) return;
        if (shape != chunk.Shape || change.Operation == "t" || change.Table.KeySql != chunk.Table.KeySql)
        {
            _chunk = chunk with { IsStale = true };
        }
        else if (change.Operation != "u")
        {
            // The chunk must not emit a deleted row, and need not emit an inserted row, because the insert's record has all columns.
            chunk.Rows.Remove(IdOf(chunk.Table, change.After ?? change.Before!));
        }
        else if (chunk.Rows.TryGetValue(IdOf(chunk.Table, change.After!), out var row))
        {
            for (var i = 0; i < row.Length; i++) row[i] = change.After![i] == Change.Unchanged ? row[i] : change.After[i];
        }
    }

    /// <summary>Emits the chunk if it is due. Must be called between transactions.</summary>
    public void Emit(ulong reached)
    {
        if (!IsDue(reached)) return;
        (var chunk, _chunk) = (_chunk!, null);
        if (chunk.IsStale) return;
        var origin = capture.SnapshotAt(capture.Progress.Next!.Value);
        capture.HiddenColumns.Check(chunk.Table);
        foreach (var row in chunk.Rows.Values) capture.Add(new(chunk.Table, origin, "r", After: row));
        capture.Progress[chunk.Table] = capture.Progress[chunk.Table] with { Incremental = chunk.Next };
        if (chunk.Next is not null) return;
        _tables.Dequeue();
        _writers = null;
    }

    /// <summary>Reads the next chunk, unless one is waiting to be emitted. Must be called between transactions.</summary>
    public async Task ReadAsync(CancellationToken ct)
    {
        if (_chunk is not null || !_tables.TryPeek(out var table) || await HasInvisibleWritersAsync(table, ct)) return;
        await _database.QueryAsync("BEGIN ISOLATION LEVEL READ COMMITTED READ ONLY", ct);
        await table.LockAsync(_database, ct);
        table = await table.DescribeAsync(_database, capture.Settings.Publication, new(_database, capture.Settings), ct);
        if (!table.HasKey)
        {
            // Only a blocking snapshot can read a table that has lost its key.
            await _database.QueryAsync("COMMIT", ct);
            capture.Progress[table] = capture.Progress[table] with { IsDone = false, IsRepeated = true, Incremental = null };
            _tables.Dequeue();
            _writers = null;
            return;
        }

        var (rows, next) = await ReadRowsAsync(table, ct);
        await _database.QueryAsync("COMMIT", ct);
        _chunk = new(table, table.Shape, rows, next, await capture.Slot.HeartbeatAsync(ct));
    }

    private static string IdOf(SourceTable table, string?[] row) => string.Join('\0', table.KeyOf(row)!);

    /// <summary>A commit reaches the stream before other sessions see it, long before with a synchronous standby. A chunk that is read in
    /// that interval would hold the old row and undo the change. At the first check it is unknown which transactions were streamed, so the
    /// snapshot waits for every transaction that is writing to the table.</summary>
    private async Task<bool> HasInvisibleWritersAsync(SourceTable table, CancellationToken ct)
    {
        if (_writers is { Count: 0 }) return false;
        var running = await _database.QueryAsync("""
            WITH locks AS MATERIALIZED (SELECT * FROM pg_locks WHERE granted)
            SELECT transactionid FROM locks WHERE locktype = 'transactionid' AND mode = 'ExclusiveLock' AND virtualtransaction IN (
                SELECT virtualtransaction FROM locks
                WHERE mode <> 'AccessShareLock' AND (relation = $1 OR relation IN (SELECT relid FROM pg_partition_tree($1))))
            """, ct, $"{table.Id}");
        _writers = [.. running.Select(row => Database.IdOf(row[0])).Where(writer => _writers?.Contains(writer) != false)];
        return _writers.Count > 0;
    }

    private async Task<(Dictionary<string, string?[]> Rows, IncrementalPosition? Next)> ReadRowsAsync(
        SourceTable table, CancellationToken ct)
    {
        var (at, order) = (capture.Progress[table].Incremental!, string.Join(' ', table.Key));
        var (limit, bytes) = (Math.Min(_rowsThatFit, capture.Settings.ChunkRows), 0L);
        await using var command = await _database.CommandAsync(table.ChunkSql(at.Order == order ? at.After : null, limit), ct);
        await using var reader = await command.ExecuteReaderAsync(ct);
        Dictionary<string, string?[]> rows = [];
        while (await reader.ReadAsync(ct))
        {
            var row = Database.ValuesOf(reader);
            rows[IdOf(table, row)] = row;
            bytes += Change.BytesOf(row);
            if (rows.Count < limit && bytes < ChunkBytesMax) continue;
            _rowsThatFit = (int)Math.Clamp(rows.Count * ChunkBytesMax / bytes, 1, ChunkRowsMax);
            return (rows, new(table.KeyOf(row), order));
        }

        return (rows, null);
    }

    /// <param name="Next">Null for the last chunk of its table.</param>
    /// <param name="IsStale">A change could not be applied, so the chunk is read again.</param>
    private sealed record Chunk(
        SourceTable Table, string Shape, Dictionary<string, string?[]> Rows, IncrementalPosition? Next, ulong Watermark,
        bool IsStale = false);
}
