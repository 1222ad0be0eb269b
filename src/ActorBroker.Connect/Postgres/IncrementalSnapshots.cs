using ActorBroker.Connect.Capture;
using Npgsql;

namespace ActorBroker.Connect.Postgres;

/// <summary>Reads the tables that await a snapshot between the changes of the stream, a chunk of each in turn. A table that cannot be read
/// yet loses its turn, and the status says why.</summary>
internal sealed class IncrementalSnapshots(CaptureContext capture, CapturePlan plan) : IAsyncDisposable
{
    /// <summary>Each turn costs a query, and the stream waits for it.</summary>
    private const int TurnsAtOnceMax = 8;
    private readonly Database _database = capture.Database;
    private readonly SnapshotTurns<uint, TableState> _turns =
        new(table => table.Id, () => new(new(capture.Database, capture.Settings, capture.Clock)));
    private PendingChunk? _chunk;
    private KeylessSnapshot? _keyless;

    /// <summary>Whether rows are on their way, so that the stream should not pause for long.</summary>
    public bool IsReading => _chunk is not null || _keyless is not null;

    public bool HoldsStream => _keyless is { HoldsStream: true };

    public bool IsDue(ulong reached) => _chunk?.IsDue(reached) == true;

    /// <summary>Call it for every change of the stream, even one that cannot be published.</summary>
    public void NoteWriter(SourceTable table, uint transaction) => _turns.Find(table)?.Writers?.Add(transaction);

    public void Apply(in Change change, string shape) => _chunk?.Apply(change, shape);

    /// <summary>Whether the snapshot has yet to emit the row of an update that was applied, in this state or a later one.</summary>
    /// <returns>Null if that is unknown, because the key is no longer the same.</returns>
    public async Task<bool?> WillEmitAsync(Change update, CancellationToken ct)
    {
        var table = update.Table;
        if (table.KeyOf(update.After!) is not { } key) return null;
        try
        {
            if (capture.Progress[table].After is { } emitted && !await FollowsAsync(emitted)) return false;
            return _chunk is null || await _chunk.WillEmitAsync(update, FollowsAsync) != false;
        }
        catch (PostgresException retyped) when (retyped.SqlState is ['2', '2', ..] or ['4', '2', ..])
        {
            return null;
        }

        async Task<bool> FollowsAsync(string[] other) =>
            await _database.QueryAsync($"SELECT WHERE {table.KeyLiteral(key)} > {table.KeyLiteral(other)}", ct) is [_];
    }

    /// <returns>False if the change is to be published now.</returns>
    public bool TryTake(in Change change) => _keyless?.TryTake(change) == true;

    /// <summary>Call it when the plan has changed, after which the publication may have left changes out.</summary>
    public void OnRescheduled() => Retain([.. plan.AwaitingSnapshot.Where(table => !plan.Publisher.IsPending(table))]);

    /// <summary>Adds the rows that are ready to the batch.</summary>
    public async Task EmitAsync(ulong reached, bool isInTransaction, CancellationToken ct)
    {
        if (!isInTransaction && IsDue(reached))
        {
            (var chunk, _chunk) = (_chunk!, null);
            await chunk.EmitAsync(ct);
        }

        if (_keyless is null || !await _keyless.EmitAsync(reached, ct)) return;
        if (!capture.Progress[_keyless.Table].IsDone) plan.RequestCheck();
        await EndKeylessAsync();
    }

    /// <summary>Reads the next chunk, unless one is waiting to be emitted. Must be called between transactions.</summary>
    public async Task ReadAsync(CancellationToken ct)
    {
        if (_chunk is not null) return;
        var awaiting = plan.AwaitingSnapshot.ToList();
        Retain(awaiting);
        awaiting.RemoveAll(plan.Publisher.IsPending);
        if (_keyless is { } busy) awaiting.RemoveAll(table => !table.HasKey || table.Id == busy.Table.Id);
        for (var turns = Math.Min(awaiting.Count, TurnsAtOnceMax); turns > 0; turns--)
        {
            var table = _turns.Next(awaiting);
            if (!await MayReadAsync(table, ct)) continue;
            if (table.HasKey) await ReadChunkAsync(table, ct);
            else await (_keyless = new(capture, table)).BeginAsync(ct);
            return;
        }
    }

    public async ValueTask DisposeAsync() => await EndKeylessAsync();

    private void Retain(List<SourceTable> awaiting)
    {
        _turns.Retain(awaiting);
        capture.Waits.Retain(name => awaiting.Exists(table => table.ToString() == name));
    }

    private async Task EndKeylessAsync()
    {
        if (_keyless is not { } ended) return;
        _keyless = null;
        await ended.DisposeAsync();
    }

    /// <summary>A commit reaches the stream before other sessions see it, long before with a synchronous standby. A chunk that is read in
    /// that interval would hold the old row and undo the change. At the first check it is unknown which transactions were streamed, or
    /// have written before the table was published, so the snapshot waits for every transaction that is writing to the table.</summary>
    private async Task<bool> MayReadAsync(SourceTable table, CancellationToken ct)
    {
        var state = _turns[table];
        var locks = await Blockers.OfTableAsync(_database, table, ct);
        var writers = locks.FindAll(each => each.Transaction is { } id && state.Writers?.Contains(id) != false);
        state.Writers = [.. writers.Select(each => each.Transaction!.Value)];
        var wait = locks.Find(each => each.IsExclusive) is { } exclusive ? $"a lock of {exclusive.Process}"
            : writers is [var writer, ..] ? $"the open transaction of {writer.Process}, which has written to the table"
            : null;
        if (wait is null) capture.Waits.End($"{table}");
        else if (capture.Waits.Wait($"{table}")) capture.Waits.Report($"{table}", wait);
        return wait is null;
    }

    private async Task ReadChunkAsync(SourceTable known, CancellationToken ct)
    {
        var (at, settings) = (capture.Progress[known], capture.Settings);
        await _database.QueryAsync("BEGIN ISOLATION LEVEL READ COMMITTED READ ONLY; SET LOCAL enable_seqscan = off", ct);
        var chunk = await _database.TryAsync(ReadLockedAsync, ct);
        await _database.QueryAsync("ROLLBACK", ct);
        if (chunk is not null) _chunk = new(capture, chunk, at, await capture.Slot.WatermarkAsync(ct));
        else plan.RequestCheck();

        async Task<Chunk?> ReadLockedAsync()
        {
            if (!await known.LockAsync(_database, ct)) return null;
            var table = await known.DescribeAsync(_database, settings, new(_database, settings), ct);
            if (!table.HasKey) return null;
            var layout = await LayoutReader.ReadAsync(_database, table, settings, capture.Clock, ct);
            return await _turns[known].Reader.ReadAfterAsync(table, layout, LayoutChanges.ResumeKeyOf(at, table, layout), ct);
        }
    }

    private sealed class TableState(ChunkReader reader)
    {
        public ChunkReader Reader => reader;

        /// <summary>Transactions that may have been streamed but are not visible yet. Null until the table is first checked.</summary>
        public HashSet<uint>? Writers { get; set; }
    }
}
