using System.Text.Json;
using ActorBroker.Cli;
using ActorBroker.Cli.Output;
using ActorBroker.Connect.Columnar;
using ActorBroker.Tables;
using DuckDB.NET.Data;

namespace ActorBroker.Query;

/// <summary>Refuses a name that fits several columns of a topic, and gives each of them a name that fits no other.</summary>
/// <remarks>SQL ignores case, and a column's name has underscores for dots. So <c>userId</c> fits the field <c>userid</c> too, and
/// <c>a_b</c> fits <c>a.b</c>. A field also has two columns if its values could not be converted to its new type.</remarks>
internal sealed class AmbiguousNames
{
    private static readonly StringComparer IgnoringCase = StringComparer.OrdinalIgnoreCase;

    /// <summary>By name: the error for a statement that uses it.</summary>
    private readonly Dictionary<string, string> _errors = new(IgnoringCase);

    /// <returns>The columns with the names that a statement may use. DuckDB lists those of a struct in its own error.</returns>
    public IReadOnlyList<Column> Resolve(string topic, IReadOnlyList<Column> columns, TableState state)
    {
        var renamed = Renamed(columns, state);
        foreach (var fitting in Ambiguous(columns, state))
        {
            var choices = fitting.Select(column =>
                $"{SqlEngine.Identifier(renamed.First(each => each.Id == column.Id).Name)} for {Describe(column)}");
            _errors[fitting.Key] = $"the name {fitting.Key} fits {fitting.Count()} columns of topic {topic}: "
                + $"use {string.Join(", or ", choices)}";
        }

        return renamed;
    }

    /// <summary>Call it once the statement's views exist.</summary>
    /// <exception cref="CliException">The statement uses an ambiguous name.</exception>
    public void Check(SqlEngine engine, string sql)
    {
        if (_errors.Count == 0) return;
        var tree = engine.Read($"SELECT json_serialize_sql({SqlEngine.Literal(sql)})::VARCHAR").Last()[0]!;
        var members = MembersOf(JsonElement.Parse(tree, SqlEngine.DeepTree)).ToLookup(each => each.Name, each => each.Value);
        var aliases = members["alias"].Select(alias => $"{alias}").ToHashSet(IgnoringCase);
        List<string[]> used = [.. members["column_names"].Concat(members["using_columns"]).Select(TextsOf)];

        // The views lack these names, so DuckDB would take one without a qualifier from another table, or leave it out of a natural join.
        var name = used.Where(parts => parts is [var only] && !aliases.Contains(only)).Select(parts => parts[0])
            .Concat(members["ref_type"].Any(join => $"{join}" == "NATURAL") ? _errors.Keys : [])
            .FirstOrDefault(_errors.ContainsKey);
        if (name is null && used.SelectMany(parts => parts).FirstOrDefault(_errors.ContainsKey) is { } other && !Binds(engine, sql))
        {
            name = other;
        }

        if (name is not null) throw new CliException(TextTable.Printable(_errors[name]));
    }

    private static bool Binds(SqlEngine engine, string sql)
    {
        try
        {
            engine.Execute($"DESCRIBE FROM query({SqlEngine.Literal(sql)})");
            return true;
        }
        catch (DuckDBException)
        {
            return false;
        }
    }

    private static string[] TextsOf(JsonElement array) => [.. array.EnumerateArray().Select(part => $"{part}")];

    private static IEnumerable<JsonProperty> MembersOf(JsonElement tree)
    {
        for (var open = new Stack<JsonElement>([tree]); open.TryPop(out var node);)
        {
            foreach (var item in node.ValueKind == JsonValueKind.Array ? node.EnumerateArray().ToArray() : []) open.Push(item);
            foreach (var member in node.ValueKind == JsonValueKind.Object ? node.EnumerateObject().ToArray() : [])
            {
                open.Push(member.Value);
                yield return member;
            }
        }
    }

    private static string Describe(Column column) => column.Id <= IcebergSchema.LastRecordColumnId ? $"the record's own {column.Name[1..]}"
        : SpareColumns.IsReserved(column.Source) ? column.Source.Trim('(', ')')
        : $"the field {column.Source} ({IcebergSchema.NameOf(column.Type)})";

    private static IEnumerable<IGrouping<string, Column>> Ambiguous(IReadOnlyList<Column> siblings, TableState state) =>
        siblings.SelectMany(column => NamesOf(column, state), (column, name) => (column, name))
            .GroupBy(each => each.name, each => each.column, IgnoringCase).Where(fitting => fitting.Count() > 1);

    /// <summary>A converted column that stays in the schema for a partition spec is empty, so its field's name does not fit it.</summary>
    private static IEnumerable<string> NamesOf(Column column, TableState state) =>
        state.Partitioning.Sources.Contains(column.Id) && state.Columns.GetValueOrDefault(column.Id)?.Converts == true
            ? [column.Name]
            : ((string[])[column.Name, column.Source, column.Source.Replace('.', '_')]).Distinct(IgnoringCase);

    private static Column[] Renamed(IReadOnlyList<Column> siblings, TableState state)
    {
        var ambiguous = Ambiguous(siblings, state).Select(fitting => fitting.Key).ToHashSet(IgnoringCase);
        var taken = siblings.SelectMany(column => NamesOf(column, state)).ToHashSet(IgnoringCase);
        return [.. siblings.Select(column => column with
        {
            Name = ambiguous.Contains(column.Name) ? Enumerable.InfiniteSequence(1, 1).Select(n => $"{column.Name}_{n}").First(taken.Add)
                : column.Name,
            Children = Renamed(column.Children, state),
        })];
    }
}
