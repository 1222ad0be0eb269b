using System.Text.Json.Nodes;
using ActorBroker.Connect.Rows;
using ActorBroker.Messages;

namespace ActorBroker.Connect.Sql;

/// <summary>One connection to a database that rows are written to.</summary>
internal interface ISqlTarget : IAsyncDisposable
{
    /// <summary>Runs a statement that every database understands, with arguments from <c>$1</c>. Results are text.</summary>
    Task<List<string?[]>> QueryAsync(string sql, CancellationToken ct, params string[] arguments);

    /// <summary>Begins a transaction that excludes other runs of this connector.</summary>
    /// <param name="partitions">If not null, tasks with other partitions may write meanwhile, and any method may throw
    /// <see cref="ExclusiveAccessException"/>.</param>
    Task BeginAsync(IEnumerable<TopicPartition>? partitions, CancellationToken ct);

    /// <returns>Null if there is no such table.</returns>
    Task<TableShape?> DescribeAsync(string table, CancellationToken ct);

    Task CreateAsync(string table, IReadOnlyDictionary<string, SqlColumn> key, CancellationToken ct);

    /// <summary>Adds missing columns, and widens the sink's own. Precedes the calls that take rows.</summary>
    Task PrepareAsync(string table, IReadOnlyDictionary<string, SqlColumn> columns, CancellationToken ct);

    Task DeleteAsync(string table, string[] key, IReadOnlyList<SqlRow> keys, CancellationToken ct);

    /// <summary>Deletes one row that has these values, and returns whether there was one.</summary>
    Task<bool> DeleteMatchAsync(string table, string[] key, SqlRow values, CancellationToken ct);

    /// <param name="rows">With the same fields and different keys. Other columns keep their values.</param>
    Task UpsertAsync(string table, string[] key, IReadOnlyList<SqlRow> rows, CancellationToken ct);

    /// <summary>Whether a row caused the failure, and not the database or the table's definition.</summary>
    /// <param name="isSupplied">Whether the topic has a field for a column.</param>
    bool IsRefusal(Exception failure, Func<string, bool> isSupplied);
}

/// <param name="Key">The columns of the primary key.</param>
internal sealed record TableShape(string[] Key, HashSet<string> Columns)
{
    /// <param name="columns">One row per column: its name, and "0" unless it is in the primary key.</param>
    public static TableShape? Of(List<string?[]> columns) => columns.Count == 0 ? null
        : new([.. columns.Where(column => column[1] != "0").Select(column => column[0]!)], [.. columns.Select(column => column[0]!)]);
}

/// <summary>Values by column, with their declared types.</summary>
internal sealed class SqlRow : Dictionary<string, (JsonNode? Value, DataType? Type)>
{
    public SqlRow With(JsonObject fields, RowChange of)
    {
        foreach (var (name, value) in fields) this[name] = (value, of.Types.GetValueOrDefault(name));
        return this;
    }
}

/// <summary>The batch has to be written again, while the connector's other tasks wait.</summary>
internal sealed class ExclusiveAccessException : Exception;
