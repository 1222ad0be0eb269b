using ActorBroker.Connect.Capture;
using ActorBroker.Connect.Running;
using Npgsql;
using static ActorBroker.Connect.Postgres.Database;

namespace ActorBroker.Connect.Postgres;

/// <summary>Has the server compute the generated columns that its changes lack. Their expressions are immutable, so the result is what
/// that version of the row had, however late it is read.</summary>
internal sealed class GeneratedColumns(Database database)
{
    /// <summary>Selects a column's <see cref="Generation"/> from <c>pg_attribute</c>: its expression, and the numbers of its inputs.
    /// Both are null if changes have the column.</summary>
    public const string JoinSql = $"""
        LATERAL (SELECT pg_get_expr(adbin, adrelid) AS expression,
                        (SELECT string_agg(m[1], ' ') FROM regexp_matches(adbin::text, ':varattno ([0-9]+)', 'g') m) AS inputs
                 FROM pg_attrdef WHERE adrelid = attrelid AND adnum = attnum AND NOT {Publication.StreamsColumnSql}) generation ON true
        """;

    /// <summary>A mask hides a value only under its own name, so a column that may be computed from one is left out unless the settings
    /// name it. So is one that nothing reads, which saves its queries.</summary>
    public static bool IsPublished(SourceTable table, SourceColumn column, Transforms transforms)
    {
        var rules = transforms.Rules;
        if (column.Generation is not { } generation) return true;
        if (rules.Masked.Contains(column.Field) || rules.Picked.Contains(column.Field)) return true;
        var inputs = table.Columns.Where(each => generation.Inputs.Contains(each.Number));
        var mayReveal = rules.Masked.Count > 0
            && inputs.Any(input => rules.Masked.Contains(input.Field) || ColumnGuards.HasMembers(input.Type.Data));
        return !mayReveal && (!rules.IsExcluded(table, column) || transforms.Filters || transforms.RoutesByField);
    }

    /// <summary>Widens the rows to the table's columns, with one query for all of them.</summary>
    /// <remarks>A row that lacks a large input gets <see cref="Change.Unchanged"/>, which leaves it to <see cref="ToastLookup"/>.</remarks>
    public async Task CompleteAsync(RelationTable relation, IReadOnlyList<RowMessage> messages, CancellationToken ct)
    {
        var columns = relation.Table.Columns;
        int[] generated = [.. Enumerable.Range(0, columns.Length).Where(place => columns[place].Generation is not null)];
        int[] inputs = [.. Enumerable.Range(0, columns.Length)
            .Where(place => generated.Any(each => columns[each].Generation!.Inputs.Contains(columns[place].Number)))];
        List<string?[]> rows = [];
        foreach (var message in messages)
        {
            var (before, after) = message.Widen(relation);
            if (message.HasFullBeforeImage) rows.Add(before!);
            if (after is null) continue;
            foreach (var place in inputs.Where(place => after[place] == Change.Unchanged)) after[place] = before?[place] ?? after[place];
            if (inputs.All(place => after[place] != Change.Unchanged)) rows.Add(after);
            else Array.ForEach(generated, place => after[place] = Change.Unchanged);
        }

        if (rows.Count == 0) return;
        foreach (var (row, values) in rows.Zip(await QueryAsync(SqlOf(columns, generated, inputs, rows), ct)))
        {
            foreach (var (place, value) in generated.Zip(values)) row[place] = value;
        }
    }

    /// <summary>The rows are numbered by <c>ctid</c>, because no column can have that name.</summary>
    private static string SqlOf(SourceColumn[] columns, int[] generated, int[] inputs, List<string?[]> rows)
    {
        var casts = generated.SelectMany(place => columns[place].Generation!.Casts).DistinctBy(each => each.Key).ToDictionary();
        var values = rows.Select((row, number) => string.Concat(inputs.Select(place => $", {ValueOf(row, place)}").Prepend($"({number}")));
        return $"""
            SELECT {string.Join(", ", generated.Select(place => columns[place].Generation!.Sql))}
            FROM (VALUES {string.Join("), ", values)}))
                input ({Quote(inputs.Select(place => casts[columns[place].Number].Name).Prepend("ctid"))})
            ORDER BY ctid
            """;

        string ValueOf(string?[] row, int place) => (row[place] is { } text ? Literal(text) : "NULL") + casts[columns[place].Number].Cast;
    }

    /// <returns>No rows if the expression does not fit these rows. The table was altered since, so a snapshot follows.</returns>
    private async Task<List<string?[]>> QueryAsync(string sql, CancellationToken ct)
    {
        try
        {
            return await database.QueryAsync(sql, ct);
        }
        catch (PostgresException altered) when (altered.SqlState is ['2', '2' or '3', ..] or PostgresErrorCodes.UndefinedColumn
            or PostgresErrorCodes.UndefinedFunction or PostgresErrorCodes.UndefinedObject)
        {
            return [];
        }
    }
}
