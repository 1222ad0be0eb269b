using ActorBroker.Connect.Capture;

namespace ActorBroker.Connect.Postgres;

/// <summary>Finds the rows that a table has gained or lost with a partition, for which the WAL has no change.</summary>
internal sealed class PartitionChanges(CaptureContext capture)
{
    /// <summary>With a table, names the offset that is set from a TRUNCATE of the whole table until a review finds its files
    /// unchanged.</summary>
    public const string TruncatedPrefix = "truncated ";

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
        (_progress[TruncatedPrefix + table], _truncatedAt[table.Id]) = ("true", capture.Clock.GetTimestamp());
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
        var now = layout.Edits!.Storage;
        var filled = Filled.Review(table, now);
        if (_progress[table].Layout is not { Edits.Storage: var before } stored) return;
        var newBounds = now.Files.Keys.Except(before.Files.Keys).Select(id => now.Partitions[id].Bounds).ToHashSet();
        var gone = filled.Except(now.Files.Keys)
            .ToLookup(id => before.Partitions.TryGetValue(id, out var old) && newBounds.Contains(old.Bounds));
        var replaced = ReplacedAlone(table, layout, stored).Where(filled.Contains);
        var isReloaded = gone[true].Any() || await replaced.ToAsyncEnumerable().AnyAsync(IsTruncatedAsync, ct);
        if (gone[false].Any()) capture.Partitions.OnDropped(table);
        else if (isReloaded) capture.Partitions.OnReloaded(table);
        if (!now.WasRewritten(before) && now.ReadAt > _truncatedAt.GetValueOrDefault(table.Id)) _progress[TruncatedPrefix + table] = null;

        async ValueTask<bool> IsTruncatedAsync(uint id, CancellationToken token) => !await HasOldRowAsync(id, before, token);
    }

    /// <summary>The partitions with a new file, unless a statement about the whole table explains that.</summary>
    private List<uint> ReplacedAlone(SourceTable table, TableLayout layout, TableLayout stored)
    {
        var (now, before) = (layout.Edits!, stored.Edits!);
        var isReplaced = now.Storage.Files.Keys.Intersect(before.Storage.Files.Keys)
            .ToLookup(id => now.Storage.Files[id] != before.Storage.Files[id]);
        var isExplained = _progress[TruncatedPrefix + table] is not null || now.Columns.Except(before.Columns).Any();
        return isExplained && !isReplaced[false].Any() ? [] : [.. isReplaced[true]];
    }

    /// <summary>Proves that a new file is the work of VACUUM FULL, CLUSTER or SET TABLESPACE. After a TRUNCATE, no row can be older than
    /// the last review. If that was in an earlier run, the partition's last alteration takes its place.</summary>
    private async Task<bool> HasOldRowAsync(uint id, TableStorage before, CancellationToken ct)
    {
        var found = await _database.QueryAsync("""
            SELECT oid::regclass, xmin FROM pg_class
            WHERE oid = $1 AND has_table_privilege(oid, 'SELECT') AND has_schema_privilege(relnamespace, 'USAGE') AND ($2 OR reltuples >= 0)
            """, ct, $"{id}", $"{before.OldestTransaction is not null}");
        return found is [[var name, var altered]] && await _database.QueryAsync($"""
            SELECT FROM (SELECT xmin AS writer FROM {name} LIMIT {SampleRows}) sample
            WHERE age(writer) NOT BETWEEN 0 AND age($1::xid) LIMIT 1
            """, ct, before.OldestTransaction ?? altered!) is [_];
    }
}
