using ActorBroker.Connect.Capture;
using Npgsql;

namespace ActorBroker.Connect.Postgres;

/// <summary>Queries TOAST values that the WAL lacks. If they have changed since, that change follows in the stream.</summary>
internal sealed class ToastLookup(Database database)
{
    /// <summary>Completes a row unless it has changed again, so that the record has no value that is newer than its others. A row's last
    /// record, which compaction keeps, is therefore whole.</summary>
    public async Task CompleteIfLatestAsync(Change change, CancellationToken ct)
    {
        var (table, row) = (change.Table, change.After!);
        if (table.KeyOf(row) is not { } key) return;
        int[] omitted = [.. Enumerable.Range(0, row.Length).Where(place => row[place] == Change.Unchanged)];
        var sql = $"""
            SELECT {string.Join(", ", table.Columns.Select(column => Database.Quote(column.Name)))} FROM {table.RowsSql}
            WHERE {RowSql(table, key)} AND {string.Join(" AND ", omitted.Select(place => HasNameSql(table, table.Columns[place])))}
            """;
        if (await QueryAsync(sql, ct) is not { } now) return;
        if (row.Zip(now).All(each => each.First == Change.Unchanged || each.First == each.Second)) now.CopyTo(row, 0);
    }

    public async Task CompleteAsync(Change change, CancellationToken ct)
    {
        var (table, row) = (change.Table, change.After!);
        if (table.KeyOf(row) is not { } key) return;
        foreach (var place in Enumerable.Range(0, row.Length).Where(place => row[place] == Change.Unchanged))
        {
            var column = table.Columns[place];
            var sql = $"SELECT {Database.Quote(column.Name)} FROM {table.RowsSql} "
                + $"WHERE {RowSql(table, key)} AND {HasNameSql(table, column)}";
            if (await QueryAsync(sql, ct) is [var value]) row[place] = value;
        }
    }

    private static string RowSql(SourceTable table, string[] key) =>
        $"({table.KeySql}) = {table.KeyLiteral(key)} AND ({table.Filter ?? "true"})";

    /// <summary>By now, the names can be those of a masked column or of an excluded table.</summary>
    private static string HasNameSql(SourceTable table, SourceColumn column) => $"""
        (pg_identify_object_as_address('pg_class'::regclass, {table.Id}, {column.Number})).object_names
            = ARRAY[{Database.Literal(table.Schema)}, {Database.Literal(table.Name)}, {Database.Literal(column.Name)}]
        """;

    /// <returns>Null if the row is gone, or a column, the key or the table was dropped, renamed or retyped since.</returns>
    private async Task<string?[]?> QueryAsync(string sql, CancellationToken ct)
    {
        try
        {
            return await database.QueryAsync(sql, ct) is [var row] ? row : null;
        }
        catch (PostgresException gone) when (gone.SqlState is ['2', '2', ..] or PostgresErrorCodes.UndefinedColumn
            or PostgresErrorCodes.UndefinedTable or PostgresErrorCodes.UndefinedFunction)
        {
            return null;
        }
    }
}
