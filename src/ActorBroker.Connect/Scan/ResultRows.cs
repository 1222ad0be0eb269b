using System.Data.Common;
using System.Text;
using ActorBroker.Connect.Capture;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect.Scan;

/// <param name="IsLast">Whether its statement has no further rows.</param>
internal readonly record struct RowChunk(List<string?[]> Rows, bool IsLast);

/// <summary>Turns the result of a statement into rows of text.</summary>
internal sealed class ResultRows(ScanEngine engine, ScanStatement statement, DbDataReader reader)
{
    private const int ChunkBytes = 8 * ByteSizes.MiB;
    private readonly ScanColumn[] _columns = statement.Results;

    /// <summary>Closes the reader with the last chunk.</summary>
    public async Task<RowChunk> ReadChunkAsync(int chunkRows, CancellationToken ct)
    {
        for (var i = 0; statement.Table is not null && i < _columns.Length; i++)
        {
            var (name, typeName, _) = _columns[i];
            if (engine.TypeNameOf(reader, i) != typeName) throw new TableReadException($"{name} has another type");
        }

        var (rows, bytes) = (new List<string?[]>(), 0L);
        while (rows.Count < chunkRows && bytes < ChunkBytes)
        {
            if (!await reader.ReadAsync(ct))
            {
                await reader.DisposeAsync();
                return new(rows, IsLast: true);
            }

            rows.Add(CurrentRow());
            bytes += Change.BytesOf(rows[^1]);
        }

        return new(rows, IsLast: false);
    }

    private static bool IsMisfit(Exception cause) =>
        cause is FormatException or OverflowException or InvalidCastException or ArgumentException;

    private string?[] CurrentRow()
    {
        var (row, place) = (new string?[_columns.Length], 0);
        try
        {
            for (; place < row.Length; place++) row[place] = engine.TextOf(reader, place, _columns[place]);
            return row;
        }
        catch (Exception cause) when (IsMisfit(cause))
        {
            // The message of the cause may quote a masked value.
            var (name, type) = (_columns[place].Name, _columns[place].Type!.Data.OrNull(false));
            var (value, remedy) = cause is DecoderFallbackException
                ? ("a text that is not UTF-8", $"select CAST({name} AS blob) in a query")
                : ($"a value that does not fit the type {type}",
                    engine is SqliteEngine ? "add the column to the setting text-columns" : "convert the column in a query");
            throw new TableReadException($"the column {name} has {value}: correct {NameOfRow()}, or {remedy}") { IsAboutValue = true };
        }
    }

    /// <summary>A key is never masked, so an alarm may show it.</summary>
    private string NameOfRow()
    {
        try
        {
            var parts = statement.Table?.KeyIndexes.Select(place =>
                $"{_columns[place].Name} = {ScanValues.TextOf(engine.Driver.ValueOf(reader, place), DataKind.String)}");
            return parts is null ? "the row" : $"the row with {MessageFormat.Shorten(string.Join(", ", parts), 200)}";
        }
        catch (Exception cause) when (IsMisfit(cause))
        {
            return "the row";
        }
    }
}
