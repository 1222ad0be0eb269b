using System.Runtime.CompilerServices;

namespace ActorBroker.Connect.Scan;

/// <summary>Reads a table in short statements, so that the database keeps no snapshot or lock for the length of a scan.</summary>
/// <remarks>Each range begins at the value at which the previous one ends, and the first and the last are open. So they cover every row
/// even if a value is rounded on its way, or the database sorts differently than it compares, as MySQL does with an ENUM.</remarks>
internal sealed class TableReader(ScanConnection connection, ScannedTable table, int rangeRows)
{
    public ScanStatements Statements { get; } = new(connection.Engine, table);

    public async IAsyncEnumerable<RowChunk> ReadAllAsync([EnumeratorCancellation] CancellationToken ct)
    {
        HashSet<string> ends = [];
        string? start = null;
        do
        {
            var end = table.Range is null ? null : await ValueAsync(Statements.RangeEnd(start, rangeRows), ct);

            // A value that was rounded down can return forever.
            if (end is not null && !ends.Add(end)) end = null;
            await foreach (var chunk in ReadAsync(Statements.Range(start, end), ct)) yield return chunk;
            start = end;
        }
        while (start is not null);

        if (ends.Count == 0) yield break;
        await foreach (var chunk in ReadAsync(Statements.OutsideRanges(), ct)) yield return chunk;
    }

    /// <summary>A chunk has room for the rows that are inserted into a range after its end was found.</summary>
    public IAsyncEnumerable<RowChunk> ReadAsync(ScanStatement statement, CancellationToken ct) =>
        connection.ReadAsync(statement, 2 * rangeRows, ct);

    /// <inheritdoc cref="ScanEngine.RequireAllRowsAsync"/>
    public Task RequireAllRowsAsync(CancellationToken ct) => connection.Engine.RequireAllRowsAsync(connection, table.Relation, ct);

    /// <returns>The statement's only value, or null.</returns>
    public async Task<string?> ValueAsync(ScanStatement statement, CancellationToken ct)
    {
        try
        {
            return (await connection.ReadAllAsync(statement, ct)).FirstOrDefault()?[0];
        }
        catch (TableReadException misfit) when (misfit.IsAboutValue)
        {
            // A scan needs no bound, and will report the value with the key of its row.
            return null;
        }
    }
}
