using System.Collections.Immutable;
using System.Text;
using System.Text.Json.Nodes;
using ActorBroker.Messages;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect.Sql;

/// <summary>One connection to a database that rows are written to.</summary>
internal interface ISqlTarget : IAsyncDisposable
{
    /// <summary>Inserts or replaces the row <c>($1, $2, $3, $4)</c> of the table of positions.</summary>
    string StorePositionSql => $"INSERT INTO {SqlSink.Positions} VALUES ($1, $2, $3, $4) "
        + "ON CONFLICT (connector, origin) DO UPDATE SET next_offset = $3, rejected = $4";

    string QuoteName(string name) => Postgres.Database.Quote(name);

    /// <summary>An expression that gives a value of any type as a text.</summary>
    string TextSql(string column) => $"CAST({column} AS text)";

    async Task CreatePositionsAsync(CancellationToken ct)
    {
        await BeginAsync(null, ct);
        await QueryAsync($"""
            CREATE TABLE IF NOT EXISTS {SqlSink.Positions}
            (connector text, origin text, next_offset bigint, rejected text, PRIMARY KEY (connector, origin)); COMMIT
            """, ct);
    }

    /// <summary>Repeats, now or with the next use, the checks that are otherwise made once for a connection.</summary>
    void Revalidate()
    {
    }

    /// <summary>Runs a statement that every database understands, with arguments from <c>$1</c>. Results are text.</summary>
    Task<List<string?[]>> QueryAsync(string sql, CancellationToken ct, params string[] arguments);

    /// <summary>Begins a transaction that excludes other runs of this connector.</summary>
    /// <param name="partitions">If not null, tasks with other partitions may write meanwhile, and any method may throw
    /// <see cref="ExclusiveAccessException"/>.</param>
    Task BeginAsync(IEnumerable<TopicPartition>? partitions, CancellationToken ct);

    /// <returns>Null if there is no such table.</returns>
    Task<TableShape?> DescribeAsync(string table, CancellationToken ct);

    Task CreateAsync(string table, IReadOnlyDictionary<string, SqlColumn> key, CancellationToken ct);

    /// <summary>Adds missing columns, and widens those that the sink created. Call it before the methods that take rows.</summary>
    Task PrepareAsync(string table, IReadOnlyDictionary<string, SqlColumn> columns, CancellationToken ct);

    async Task<bool> ContainsAsync(string table, SqlKey key, SqlRow values, CancellationToken ct) =>
        await SelectAsync(table, "1", key, values, ct) is not null;

    /// <summary>Evaluates expressions for the row <c>t</c> that has a key. Call <see cref="DescribeAsync"/> first.</summary>
    /// <returns>Null if there is no such row.</returns>
    Task<string?[]?> SelectAsync(string table, string expressions, SqlKey key, SqlRow values, CancellationToken ct);

    Task DeleteAsync(string table, SqlKey key, IReadOnlyList<SqlRow> keys, CancellationToken ct);

    /// <summary>Deletes the rows that came from a partition.</summary>
    Task DeleteOriginAsync(string table, string origin, CancellationToken ct) =>
        QueryAsync($"DELETE FROM {Postgres.Database.Quote(table)} WHERE {SqlTable.Origin} = $1", ct, origin);

    /// <summary>Deletes one row that has these values, and returns whether there was one.</summary>
    Task<bool> DeleteMatchAsync(string table, string[] key, SqlRow values, CancellationToken ct);

    /// <param name="rows">With the same fields and different keys. Other columns keep their values.</param>
    Task UpsertAsync(string table, SqlKey key, IReadOnlyList<SqlRow> rows, CancellationToken ct);

    /// <summary>Begins a transaction in which all queries see the same rows.</summary>
    Task<ITableReader> BeginReadAsync(string table, CancellationToken ct);

    /// <summary>Whether a row caused the failure, and not the database or the table's definition.</summary>
    /// <param name="isSupplied">Whether the topic has a field for a column.</param>
    bool IsRowError(Exception failure, Func<string, bool> isSupplied);

    /// <summary>Whether a row was refused because another has its value in a unique index.</summary>
    bool IsDuplicate(Exception failure);

    /// <summary>Whether a foreign key or a trigger may pass a delete on to other tables.</summary>
    Task<bool> HasDependentsAsync(string table, CancellationToken ct);

    /// <summary>From now on, a statement that waits for a lock soon fails with an error for which <see cref="IsBusy"/> holds.</summary>
    Task LimitWaitsAsync(CancellationToken ct) => Task.CompletedTask;

    bool IsBusy(Exception failure);

    /// <summary>Names the session that has used a table for longest, if the database tells.</summary>
    Task<string?> FindLockerAsync(string table, CancellationToken ct) => Task.FromResult<string?>(null);

    Task RollBackAsync(CancellationToken ct) => QueryAsync("ROLLBACK", ct);
}

/// <param name="Key">The columns of the primary key.</param>
/// <param name="Columns">In the table's order. This set and the others compare names as the database does.</param>
/// <param name="Binary">The columns that can hold bytes.</param>
internal sealed record TableShape(string[] Key, HashSet<string> Columns, HashSet<string> Binary)
{
    /// <summary>The decimal columns whose digits follow those of the source.</summary>
    public HashSet<string> Decimals { get; init; } = [];

    /// <summary>For each column, all that decides how its values are printed.</summary>
    public required Dictionary<string, string> Types { get; init; }

    /// <summary>The columns' numbers, if the database never gives that of a dropped column to another.</summary>
    public Dictionary<string, int>? Numbers { get; init; }

    /// <param name="columns">One row per column: its name, "0" unless it is in the primary key, "1" if it is binary, and its type.</param>
    public static TableShape? Of(List<string?[]> columns, StringComparer names) => columns.Count == 0 ? null : new(
        [.. columns.Where(column => column[1] != "0").Select(column => column[0]!)],
        columns.Select(column => column[0]!).ToHashSet(names),
        columns.Where(column => column[2] == "1").Select(column => column[0]!).ToHashSet(names))
    {
        Types = columns.ToDictionary(column => column[0]!, column => column[3]!),
    };
}

/// <summary>How a statement finds its rows.</summary>
/// <param name="Names">The columns of the primary key.</param>
/// <param name="IsExact">A row whose key is equal but spelled otherwise, as in another case, is not found, and an upsert that meets it is a
/// row error. See <see cref="WaitingRows"/>.</param>
/// <param name="Origin">The partition that the changes come from.</param>
internal sealed record SqlKey(string[] Names, bool IsExact, string Origin)
{
    /// <summary>See <see cref="DecimalKeys"/>.</summary>
    public bool HasDecimal { get; init; }

    /// <summary>Empty, or a condition that leaves out the rows of the topic's other partitions. Topic names need no escapes.</summary>
    public string OriginSql(string column = SqlTable.Origin)
    {
        if (!IsExact || !HasDecimal) return "";
        var topic = Origin[..(Origin.LastIndexOf('-') + 1)];
        return $" AND ({column} IS NULL OR {column} = '{Origin}' OR substr({column}, 1, {topic.Length}) <> '{topic}')";
    }
}

/// <summary>Values by column, with their declared types.</summary>
internal sealed class SqlRow : Dictionary<string, (JsonNode? Value, DataType? Type)>
{
    /// <summary>Declared types for storage, as a <see cref="ChangeColumns"/> header.</summary>
    public static string TextOf(IEnumerable<KeyValuePair<string, DataType>> types) => Encoding.UTF8.GetString(
        new ChangeColumns(0, 0, HasKey: true, [.. types.Select(each => new ChangeColumn(0, each.Key, each.Value))]).ToHeader().Value!);

    public static ImmutableDictionary<string, DataType> TypesOf(string text) => ChangeColumns.FromBytes(Encoding.UTF8.GetBytes(text))
        .Columns.ToImmutableDictionary(column => column.Name, column => column.Type!.AsColumn());

    public SqlRow With(JsonObject fields, RowChange of)
    {
        foreach (var (name, value) in fields) this[name] = (value, of.Types.GetValueOrDefault(name));
        return this;
    }
}

/// <summary>Thrown when a transaction needs exclusive access to the target. The caller must write the batch again in a transaction that
/// locks out the connector's other tasks.</summary>
internal sealed class ExclusiveAccessException : Exception;

/// <summary>Thrown when the transaction was rolled back to create or alter a table. The caller must write the batch again.</summary>
internal sealed class TableAlteredException : Exception;
