using ActorBroker.Connect.Capture;
using Npgsql;

namespace ActorBroker.Connect.Postgres;

/// <summary>Queries TOAST values that the WAL lacks. If they have changed since, that change follows in the stream.</summary>
internal sealed class ToastLookup(Database database)
{
    public async Task CompleteAsync(Change change, CancellationToken ct)
    {
        var (table, row) = (change.Table, change.After!);
        if (table.KeyOf(row) is not { } key) return;

        var where = $"({table.KeySql}) = {table.KeyLiteral(key)} AND ({table.Filter ?? "true"})";
        foreach (var place in Enumerable.Range(0, row.Length).Where(place => row[place] == Change.Unchanged))
        {
            try
            {
                // By now, the names can be those of a masked column or of an excluded table.
                var column = table.Columns[place];
                var sql = $"""
                    SELECT {Database.Quote(column.Name)} FROM {table.RowsSql} WHERE {where}
                    AND (pg_identify_object_as_address('pg_class'::regclass, {table.Id}, {column.Number})).object_names
                        = ARRAY[{Database.Literal(table.Schema)}, {Database.Literal(table.Name)}, {Database.Literal(column.Name)}]
                    """;
                if (await database.QueryAsync(sql, ct) is [[var value]]) row[place] = value;
            }
            catch (PostgresException gone) when (gone.SqlState is ['2', '2', ..] or PostgresErrorCodes.UndefinedColumn
                or PostgresErrorCodes.UndefinedTable or PostgresErrorCodes.UndefinedFunction)
            {
                // The column, the key or the table was dropped, renamed or retyped since. The value stays marked as unchanged.
            }
        }
    }
}
