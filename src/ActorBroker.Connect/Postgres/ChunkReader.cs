using ActorBroker.Connect.Capture;
using static ActorBroker.Connect.Postgres.Database;

namespace ActorBroker.Connect.Postgres;

/// <summary>Some rows of a table, with the definition under which they were read.</summary>
internal sealed record Chunk(SourceTable Table, TableLayout Layout, List<string?[]> Rows, bool IsLast);

internal static class ChunkPositions
{
    extension(SnapshotPosition at)
    {
        /// <summary>The position once a chunk is in the topic.</summary>
        public SnapshotPosition Following(Chunk chunk) =>
            at with { IsDone = chunk.IsLast, After = !chunk.IsLast && chunk.Rows is [.., var last] ? chunk.Table.KeyOf(last) : null };
    }
}

/// <summary>Reads one table in short queries. The rows go to memory, so that no lock is held while the broker is slow.</summary>
internal sealed class ChunkReader(Database database, CaptureSettings settings, TimeProvider clock)
{
    /// <summary>Turns the rows of a <see cref="ChunkSize"/> into pages.</summary>
    private const int RowsPerPage = 100;
    private readonly ChunkSize _size = new(settings.ChunkRows);
    private long _nextPage;

    /// <summary>Reads the next rows in key order.</summary>
    public async Task<Chunk> ReadAfterAsync(SourceTable table, TableLayout layout, string[]? key, CancellationToken ct)
    {
        var (limit, after) = (_size.Rows, key is null ? "" : $"AND ({table.KeySql}) > {table.KeyLiteral(key)}");
        var since = clock.GetTimestamp();
        var (rows, bytes) = await ReadAsync($"{table.SelectSql} {after} ORDER BY {table.KeySql} LIMIT {limit}", ChunkSize.BytesMax, ct);
        var isLast = rows.Count < limit && bytes < ChunkSize.BytesMax;
        if (!isLast) _size.Record(rows.Count, bytes, clock.GetElapsedTime(since));
        return new(table, layout, rows, isLast);
    }

    /// <summary>Reads the next pages of a table without a key. All calls must be in one transaction, because an update moves its
    /// row.</summary>
    public async Task<Chunk> ReadPagesAsync(SourceTable table, TableLayout layout, CancellationToken ct)
    {
        var end = await PageCountAsync(table, ct);
        for (var pages = Math.Max(1, _size.Rows / RowsPerPage); ; pages /= 2)
        {
            // Pages cannot be left halfway, so those with unexpectedly large values are read again in smaller parts.
            var (bytesMax, since) = (pages == 1 ? long.MaxValue : 4 * ChunkSize.BytesMax, clock.GetTimestamp());
            var range = $"ctid >= '({_nextPage},0)' AND ctid < '({_nextPage + pages},0)'";
            var (rows, bytes) = await ReadAsync($"{table.SelectSql} AND {range}", bytesMax, ct);
            if (bytes >= bytesMax) continue;
            _size.Record(pages * RowsPerPage, bytes, clock.GetElapsedTime(since));
            _nextPage += pages;
            return new(table, layout, rows, IsLast: _nextPage >= end);
        }
    }

    /// <summary>Of the largest partition, because a range of pages applies to each.</summary>
    private async Task<uint> PageCountAsync(SourceTable table, CancellationToken ct) => IdOf((await database.QueryAsync($"""
        WITH RECURSIVE {TableSql.TreeSql} SELECT coalesce(max(pg_relation_size(id)), 0) / current_setting('block_size')::int FROM tree
        """, ct, $"{table.Id}", $"{table.IsPartitioned}"))[0][0]);

    private async Task<(List<string?[]> Rows, long Bytes)> ReadAsync(string sql, long bytesMax, CancellationToken ct)
    {
        await using var command = await database.CommandAsync(sql, ct);
        await using var reader = await command.ExecuteReaderAsync(ct);
        var (rows, bytes) = (new List<string?[]>(_size.Rows), 0L);
        while (bytes < bytesMax && await reader.ReadAsync(ct))
        {
            rows.Add(ValuesOf(reader));
            bytes += Change.BytesOf(rows[^1]);
        }

        return (rows, bytes);
    }
}
