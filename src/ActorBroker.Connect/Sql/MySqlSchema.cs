using System.Data;
using ActorBroker.Connect.MySql;
using ActorBroker.Registry.Rows;
using MySqlConnector;
using static ActorBroker.Connect.MySql.MySqlDatabase;

namespace ActorBroker.Connect.Sql;

/// <summary>A MariaDB or MySQL table.</summary>
/// <param name="HasOtherUniqueKey">It has a unique index besides the primary key.</param>
internal sealed record MySqlTableShape(Dictionary<string, MySqlColumn> Columns, string[] Key, bool HasOtherUniqueKey);

/// <summary>Creates and evolves MariaDB and MySQL tables. It retypes only columns that it has created, which it marks with a
/// comment.</summary>
/// <remarks>A definition change would commit the open transaction. So that is rolled back first, and the batch is then written
/// again.</remarks>
internal sealed class MySqlSchema(MySqlDatabase database, MySqlAlterations alterations, bool retypes)
{
    /// <summary>InnoDB's limits: its columns, and an index entry of 3,072 bytes in characters of four.</summary>
    private const int ColumnsMax = 1017, KeyLengthMax = 768;
    private readonly HashSet<string> _transactional = [];

    /// <summary>Keys that differ in case or in trailing spaces are different rows.</summary>
    public async Task<string> CollationAsync(CancellationToken ct) =>
        await database.IsMariaDbAsync(ct) ? "utf8mb4_nopad_bin" : "utf8mb4_0900_bin";

    public void ForgetEngines() => _transactional.Clear();

    /// <returns>Null if there is no such table.</returns>
    public async Task<MySqlTableShape?> DescribeAsync(string table, CancellationToken ct)
    {
        try
        {
            // Field, Type, Collation, Null, Key, Default, Extra, Privileges, Comment; and Table, Non_unique, Key_name, Seq, Column_name.
            var columns = (await database.QueryAsync($"SHOW FULL COLUMNS FROM {Quote(table)}", ct)).Select(row => new MySqlColumn(
                row[0]!, row[1]!, row[8] ?? "", row is [_, _, _, "NO", _, null, ..],
                    row[6]?.Contains(" GENERATED", StringComparison.Ordinal) == true)
            { Collation = row[2] });
            var unique = (await database.QueryAsync($"SHOW INDEX FROM {Quote(table)}", ct)).Where(row => row[1] == "0")
                .ToLookup(row => row[2] == "PRIMARY", row => row[4]!);
            await RequireTransactionsAsync(table, ct);
            return new(columns.ToDictionary(column => column.Name), [.. unique[true]], unique[false].Any());
        }
        catch (MySqlException missing) when (missing.ErrorCode == MySqlErrorCode.NoSuchTable)
        {
            return null;
        }
    }

    public async Task CreateAsync(string table, IReadOnlyDictionary<string, SqlColumn> key, CancellationToken ct)
    {
        CheckNames(key.Keys);
        if (key.Values.Any(column => column.Type is null)) throw new DataException("a field of the key is null");
        var collation = await CollationAsync(ct);
        var columns = key.Select(each => $"{Definition(each.Key, MySqlColumn.TypeFor(null, each.Value), key.Count, collation)}, ");
        await AlterAsync(table, () => Task.FromResult<string?>(
            $"CREATE TABLE IF NOT EXISTS {Quote(table)} ({string.Concat(columns)}PRIMARY KEY ({Quote(key.Keys)})) ENGINE=InnoDB"), ct);
    }

    /// <returns>The table, if it already has the columns.</returns>
    public async Task<MySqlTableShape> PrepareAsync(string table, IReadOnlyDictionary<string, SqlColumn> columns, CancellationToken ct)
    {
        var collation = await CollationAsync(ct);
        var shape = (await DescribeAsync(table, ct))!;
        CheckNames(shape.Columns.Keys.Union(columns.Keys));
        if (ChangesFor(shape) is not null) await AlterAsync(table, async () => ChangesFor((await DescribeAsync(table, ct))!), ct);
        return shape;

        string? ChangesFor(MySqlTableShape now) =>
            string.Join(", ", columns.Select(each => ChangeOf(now, each.Key, each.Value, collation)).OfType<string>()) is [_, ..] changes
                ? $"ALTER TABLE {Quote(table)} {changes}"
                : null;
    }

    private static void CheckNames(IEnumerable<string> columns)
    {
        string[] all = [.. columns];
        var problem = all.Length > ColumnsMax ? $"the table would have {all.Length} columns, and InnoDB takes {ColumnsMax}"
            : all.GroupBy(name => name, StringComparer.OrdinalIgnoreCase).FirstOrDefault(same => same.Count() > 1) is { } clash
                ? $"{string.Join(" and ", clash)} are one column to MariaDB and MySQL"
            : Array.Find(all, name => char.IsWhiteSpace(name[^1]) || name.Any(char.IsSurrogate)) is { } wrong
                ? $"'{wrong}' cannot name a column: it ends with a space, or has a character above U+FFFF"
            : null;
        if (problem is not null) throw new DataException(problem);
    }

    /// <param name="keyParts">The columns of the primary key if this is one of them; otherwise 0.</param>
    private static string Definition(string name, DataType? type, int keyParts, string collation)
    {
        var typeName = MySqlColumn.NameOf(type ?? TypeWidening.Text, keyParts > 0 ? KeyLengthMax / keyParts : null);
        var isText = typeName == "longtext" || typeName.Contains("char", StringComparison.Ordinal);
        return $"{Quote(name)} {typeName}{(isText ? $" COLLATE {collation}" : "")}{(keyParts > 0 ? " NOT NULL" : "")} "
            + $"COMMENT '{(type is null ? MySqlColumn.OnlyNulls : MySqlColumn.MarkOf(type))}'";
    }

    private string? ChangeOf(MySqlTableShape shape, string name, SqlColumn needed, string collation)
    {
        if (!shape.Columns.TryGetValue(name, out var column))
        {
            return $"ADD {Definition(name, MySqlColumn.TypeFor(null, needed), 0, collation)}";
        }

        if (needed.Type is null || !column.IsManagedBySink || (!retypes && !column.IsUndecided)) return null;
        var type = MySqlColumn.TypeFor(column.IsUndecided ? null : column.Type, needed)!;
        return MySqlColumn.MarkOf(type) == column.Comment ? null
            : $"MODIFY {Definition(name, type, shape.Key.Contains(name) ? shape.Key.Length : 0, collation)}";
    }

    private async Task RequireTransactionsAsync(string table, CancellationToken ct)
    {
        if (_transactional.Contains(table)) return;
        var engines = await database.QueryAsync("""
            SELECT t.engine FROM information_schema.tables t JOIN information_schema.engines e ON e.engine = t.engine
            WHERE table_schema = DATABASE() AND table_name = ? AND transactions <> 'YES'
            """, ct, table);
        if (engines is [[var engine], ..])
        {
            throw new ConnectorException(
                $"table {table} uses {engine}, which has no transactions: run ALTER TABLE {Quote(table)} ENGINE=InnoDB");
        }

        _transactional.Add(table);
    }

    /// <param name="statement">Is called under a lock, because another task may have widened a column further.</param>
    /// <exception cref="TableAlteredException">Always, unless the statement fails.</exception>
    private async Task AlterAsync(string table, Func<Task<string?>> statement, CancellationToken ct)
    {
        var name = $"actorbroker {System.IO.Hashing.XxHash3.HashToUInt64(System.Text.Encoding.UTF8.GetBytes(table))}";
        if (await database.QueryAsync("ROLLBACK; SELECT GET_LOCK(?, 300)", ct, name) is not [["1"]])
        {
            throw new ConnectorException($"another task has been altering table {table} for five minutes");
        }

        try
        {
            if (await statement() is { } sql) await alterations.RunAsync(sql, ct);
        }
        catch (MySqlException refused)
        {
            // The connection goes on to write the other tables.
            await database.QueryAsync("DO RELEASE_LOCK(?)", ct, name);
            if (MySqlTarget.IsDenial(refused) || MySqlAlterations.IsBusy(refused)) throw;
            throw new ConnectorException($"table {table} cannot be created or altered: {refused.Message}", refused);
        }

        await database.QueryAsync("DO RELEASE_LOCK(?)", ct, name);
        throw new TableAlteredException();
    }
}
