using ActorBroker.Connect.Capture;

namespace ActorBroker.Connect.Postgres;

/// <summary>Finds the rows that a table has gained or lost with a partition, for which the WAL has no change.</summary>
internal sealed class PartitionChanges(CaptureContext capture)
{
    /// <summary>By table, set from a TRUNCATE of the whole table until a review finds its files unchanged.</summary>
    public static readonly StateFamily<bool> Truncated = new("truncated ", StateFormat.Flag);

    /// <summary>A rewrite keeps the order of the rows, or at least does not put the latest first.</summary>
    private const int SampleRows = 10_000;
    private readonly Database _database = capture.Database;
    private readonly SourceProgress _progress = capture.Progress;

    /// <summary>When this run has streamed a TRUNCATE, by table ID.</summary>
    private readonly Dictionary<uint, long> _truncatedAt = [];

    public FilledPartitions Filled { get; } = new(capture);

    public void OnTruncate(SourceTable table)
    {
        if (!table.IsPartitioned) return;
        (_progress[Truncated[table]], _truncatedAt[table.Id]) = (true, capture.Clock.GetTimestamp());
    }

    /// <summary>Whether a new partition has rows from before it joined the table.</summary>
    public async Task<bool> GainedRowsAsync(TableStorage now, TableStorage before, CancellationToken ct)
    {
        if (now.Files.Keys.Except(before.Files.Keys).ToList() is not [_, ..] added) return false;
        var partitions = await _database.QueryAsync("""
            SELECT inhrelid::regclass, has_table_privilege(inhrelid, 'SELECT') AND has_schema_privilege(relnamespace, 'USAGE'),
                   (SELECT min(age(xmin)) FROM pg_inherits WHERE inhrelid IN (SELECT relid FROM pg_partition_ancestors(c.oid)))
            FROM pg_inherits JOIN pg_class c ON c.oid = inhrelid WHERE inhrelid = ANY ($1::oid[]) AND pg_relation_size(inhrelid) > 0
            """, ct, Database.ArrayOf(added));
        foreach (var each in partitions)
        {
            var older = $"SELECT FROM {each[0]} WHERE age(xmin) >= {each[2]} LIMIT 1";
            if (each[1] != "t" || await _database.QueryAsync(older, ct) is [_]) return true;
        }

        return false;
    }

    /// <summary>Reports the partitions that were dropped, truncated or exchanged since the table's stored layout.</summary>
    public async Task RecordLossesAsync(SourceTable table, TableLayout layout, CancellationToken ct)
    {
        if (!table.IsPartitioned || table.IsOutbox) return;
        if (_progress[table].Layout?.Edits is { } before) await CompareAsync(table, layout.Edits!, before, ct);
        Filled.OnReviewed(table, layout.Edits!.Storage);
    }

    private async Task CompareAsync(SourceTable table, TableEdits edits, TableEdits earlier, CancellationToken ct)
    {
        var (now, before) = (edits.Storage, earlier.Storage);
        var filled = Filled.Before(table, now);
        var newBounds = now.Files.Keys.Except(before.Files.Keys).Select(id => now.Partitions[id].Bounds).ToHashSet();
        var gone = filled.Keys.Except(now.Files.Keys).ToList();
        var exchanged = gone.FindAll(id => newBounds.Contains(filled[id]));
        var isReloaded = exchanged.Count > 0 || await HasTruncatedAsync(table, filled, edits, earlier, ct);
        var isDropped = gone.Count > exchanged.Count;
        if (isDropped) capture.Partitions.OnDropped(table);
        else if (isReloaded) capture.Partitions.OnReloaded(table);
        if (!now.WasRewritten(before) && now.ReadAt > _truncatedAt.GetValueOrDefault(table.Id)) _progress[Truncated[table]] = false;
    }

    /// <summary>Whether a partition with rows has a new file that neither a rewrite nor a streamed TRUNCATE explains.</summary>
    private async Task<bool> HasTruncatedAsync(
        SourceTable table, Dictionary<uint, string> filled, TableEdits now, TableEdits before, CancellationToken ct)
    {
        var remaining = now.Storage.Files.Keys.Intersect(before.Storage.Files.Keys).ToList();
        var replaced = remaining.FindAll(id => now.Storage.Files[id] != before.Storage.Files[id]);
        var areAllReplaced = replaced.Count == remaining.Count;
        if (areAllReplaced && _progress[Truncated[table]]) return false;
        uint[] alterations = areAllReplaced ? [.. now.Columns.Except(before.Columns).Select(column => column.Value)] : [];
        return await replaced.Where(filled.ContainsKey).ToAsyncEnumerable()
            .AnyAsync(async (id, token) => !await IsRewriteAsync(id, before.Storage, alterations, token), ct);
    }

    /// <summary>Proves by a row that a new file is no TRUNCATE. After VACUUM FULL, CLUSTER or SET TABLESPACE, a row is older than the last
    /// review. If that was in an earlier run, the partition's last alteration takes its place.</summary>
    /// <param name="alterations">The transactions that have altered a column. One that rewrites the table writes each row.</param>
    private async Task<bool> IsRewriteAsync(uint id, TableStorage before, uint[] alterations, CancellationToken ct)
    {
        var found = await _database.QueryAsync("""
            SELECT oid::regclass, CASE WHEN reltuples >= 0 THEN xmin END FROM pg_class
            WHERE oid = $1 AND has_table_privilege(oid, 'SELECT') AND has_schema_privilege(relnamespace, 'USAGE')
            """, ct, $"{id}");
        if (found is not [[var name, var altered]]) return alterations.Length > 0;
        return await _database.QueryAsync($"""
            SELECT FROM (SELECT xmin AS writer FROM {name} LIMIT {SampleRows}) sample
            WHERE age(writer) NOT BETWEEN 0 AND age(nullif($1, '')::xid) OR writer = ANY ($2::xid[]) LIMIT 1
            """, ct, before.OldestTransaction ?? altered ?? "", Database.ArrayOf(alterations)) is [_];
    }
}
