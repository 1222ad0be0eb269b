using System.Data.Common;

namespace ActorBroker.Connect.Tests.Capture.Copies;

/// <summary>The statements that the SQL databases share. Each copy has the definition of its source table.</summary>
/// <param name="number">Chooses the key: a number, text that ignores case, or bytes.</param>
internal abstract class SqlCopiedTables(ModelSeed seed, int number) : ICopiedTables
{
    /// <summary>Random statements use few keys, so that they often meet. The keys above are used once.</summary>
    private const int Keys = 12;
    private int _lastKey = Keys;

    public string[] SourceSettings => [$"from={SourceAddress}", $"tables={Name}.*"];

    public string[] SinkSettings => [$"to={TargetAddress}"];

    protected string Name => seed.Name;

    protected Random Random => seed.Random;

    protected int KeyType => number % 3;

    protected abstract string SourceAddress { get; }

    protected abstract string TargetAddress { get; }

    /// <summary>Defines <c>id</c>, and the columns of <see cref="Values"/> in their order.</summary>
    protected abstract string Definition { get; }

    private (string Column, string[] Values)[] Values =>
    [
        ("n", ["0", "-1", "9007199254740993"]), ("s", ["''", "'007'", "'it''s \"ä😀\" '", @"'\x41'"]),
        ("b", [BytesOf(""), BytesOf("0102ff"), BytesOf("5c783431"), BytesOf("00")]), ("d", ["0", "-0.01", "99999999.90"]),
        ("f", ["0.30000000000000004", "1e300"]), ("day", ["'2026-01-02'", "'1969-12-31'"]),
        ("wall", ["'2026-01-02 03:04:05.000006'"]), ("instant", ["'2026-03-04 23:59:59.5'"]),
    ];

    public bool Allows(string encoding) => true;

    public async Task CreateAsync()
    {
        await RunAsync(isCopy: false, $"CREATE SCHEMA {Name}", Create("t", false), Create("u", false), Insert("u", KeyOf(++_lastKey)));
        await RunAsync(isCopy: true, $"CREATE SCHEMA {Name}", Create("t", true), Create("u", true));
    }

    public Task WriteAsync(int statements) =>
        RunAsync(isCopy: false, [.. Enumerable.Range(0, statements).SelectMany(_ => Step()), Insert("t", KeyOf(++_lastKey))]);

    public Task DropAsync() => RunAsync(isCopy: false, $"DROP TABLE IF EXISTS {Name}.u");

    public Task RecreateAsync() => RunAsync(isCopy: false, Create("u", false));

    public Task EmptyCopiesAsync() => RunAsync(isCopy: true, $"DELETE FROM {TableOf("t", true)}", $"DELETE FROM {TableOf("u", true)}");

    public abstract Task<string[]> ReadAsync(bool isCopy);

    protected string TableOf(string table, bool isCopy) => isCopy ? $"{Name}.{Name}_{Name}_{table}" : $"{Name}.{table}";

    /// <summary>Opens a session that does not depend on the server's defaults.</summary>
    protected abstract Task<DbConnection> OpenAsync(bool isCopy);

    /// <summary>Whether a statement has failed over a duplicate key or the dropped table.</summary>
    protected abstract bool IsExpected(DbException refusal);

    protected abstract string BytesOf(string hex);

    /// <summary>A query for the integers from 1,001 on, as <c>seq</c>.</summary>
    protected abstract string Series(int count);

    /// <summary>Makes a key of <c>seq</c>.</summary>
    protected abstract string SeriesKey { get; }

    private string Create(string table, bool isCopy) => $"CREATE TABLE IF NOT EXISTS {TableOf(table, isCopy)} {Definition}";

    private string KeyOf(int key) =>
        KeyType switch { 0 => $"{key}", 1 => $"'{Random.Pick('k', 'K')}{key}'", _ => BytesOf($"ff{key:x4}00") };

    private string AnyKey() => KeyOf(Random.Next(Keys));

    private string ValueOf(string[] values) => Random.Next(6) == 0 ? "NULL" : Random.Pick(values);

    private string Insert(string table, string key) =>
        $"INSERT INTO {Name}.{table} VALUES ({key}, {string.Join(", ", Values.Select(each => ValueOf(each.Values)))})";

    /// <summary>Only some seeds roll back, so that a fault there does not hide all others.</summary>
    private string[] Step() => Random.Next(100) switch
    {
        0 => [$"TRUNCATE {Name}.{Random.Pick("t", "u", "u")}"],
        < 4 when number % 4 == 0 => ["BEGIN", .. Uncommitted(), "ROLLBACK"],
        < 7 when number % 4 == 0 => ["BEGIN", Insert("t", KeyOf(++_lastKey)), "SAVEPOINT p", .. Uncommitted(), "ROLLBACK TO p", "COMMIT"],
        < 15 => ["BEGIN", Change(), Change(), Change(), "COMMIT"],
        _ => [Change()],
    };

    /// <summary>A temporary table makes MariaDB log the rows despite their rollback. Two thousand exceed a batch.</summary>
    private string[] Uncommitted() =>
    [
        $"CREATE TEMPORARY TABLE scratch{++_lastKey} (i int)",
        $"INSERT INTO {Name}.t (id, s) SELECT {SeriesKey}, repeat('{ICopiedTables.RolledBack}', 500) "
            + $"FROM {Series(Random.Next(16) == 0 ? 2000 : 2)}",
    ];

    private string Change()
    {
        var (table, (column, values)) = (Random.Pick("t", "t", "u"), Random.Pick(Values));
        return Random.Next(20) switch
        {
            < 2 when KeyType == 1 => $"UPDATE {Name}.{table} SET id = {Random.Pick("upper", "lower")}(id) WHERE n <= 0",
            < 4 => $"UPDATE {Name}.{table} SET id = {AnyKey()} WHERE id = {AnyKey()}",
            < 9 => $"UPDATE {Name}.{table} SET {column} = {ValueOf(values)} WHERE id IN ({AnyKey()}, {AnyKey()})",
            < 12 => $"DELETE FROM {Name}.{table} WHERE id = {AnyKey()}",
            _ => Insert(table, AnyKey()),
        };
    }

    private async Task RunAsync(bool isCopy, params string[] statements)
    {
        await using var session = await OpenAsync(isCopy);
        await using var command = session.CreateCommand();
        foreach (var sql in statements)
        {
            try
            {
                command.CommandText = sql;
                await command.ExecuteNonQueryAsync();
                seed.Log.Add(sql);
            }
            catch (DbException refusal) when (IsExpected(refusal))
            {
                seed.Log.Add($"/* refused */ {sql}");
            }
        }
    }
}
