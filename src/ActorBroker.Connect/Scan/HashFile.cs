using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace ActorBroker.Connect.Scan;

/// <param name="Generation">Tells the hashes from before a truncate event or an offset reset from the current ones.</param>
/// <param name="Slot">The row's place among the marks of its <see cref="PublishedRows"/>.</param>
internal readonly record struct HashEntry(long Hash, int Generation, int Slot);

/// <summary>The row hashes of one run, in a temporary file that SQLite deletes itself. The file ends with the run, so it can never be
/// ahead of what is committed.</summary>
/// <remarks>It uses SQLite's own interface, because a command and a reader for each row take longer than reading the row.</remarks>
internal sealed class HashFile : IDisposable
{
    private readonly SqliteConnection _connection = new("Data Source=;Pooling=false");
    private readonly sqlite3_stmt _find, _put, _remove, _page;

    public HashFile()
    {
        _connection.Open();
        Check(raw.sqlite3_exec(_connection.Handle, """
            PRAGMA journal_mode = OFF; PRAGMA temp_store = FILE; PRAGMA cache_size = -32768;
            CREATE TABLE hashes (source, key, hash, generation, slot, PRIMARY KEY (source, key)) WITHOUT ROWID; BEGIN
            """));
        _find = Prepare("SELECT hash, generation, slot FROM hashes WHERE source = ? AND key = ?");
        _put = Prepare("REPLACE INTO hashes VALUES (?, ?, ?, ?, ?)");
        _remove = Prepare("DELETE FROM hashes WHERE source = ? AND key = ?");
        _page = Prepare("SELECT hash, generation, slot, key FROM hashes WHERE source = ? AND key > ? ORDER BY key");
    }

    public static string SpaceRemedy => $"Free some space in {Folder}, or start the worker with TMPDIR set to another directory";

    /// <summary>Where SQLite puts the file. It takes /tmp if it cannot write to /var/tmp, as in a read-only container.</summary>
    private static string Folder => OperatingSystem.IsWindows() || Environment.GetEnvironmentVariable("TMPDIR") is [_, ..]
        ? Path.TrimEndingDirectorySeparator(Path.GetTempPath())
        : "/var/tmp or /tmp";

    public HashEntry? Find(int table, ReadOnlySpan<byte> key)
    {
        Bind(_find, table, key);
        return Step(_find) ? EntryIn(_find) : null;
    }

    public void Put(int table, ReadOnlySpan<byte> key, HashEntry entry)
    {
        Bind(_put, table, key);
        raw.sqlite3_bind_int64(_put, 3, entry.Hash);
        raw.sqlite3_bind_int(_put, 4, entry.Generation);
        raw.sqlite3_bind_int(_put, 5, entry.Slot);
        Step(_put);
    }

    public void Remove(int table, ReadOnlySpan<byte> key)
    {
        Bind(_remove, table, key);
        Step(_remove);
    }

    /// <summary>Goes through a table's entries in the order of their keys, until it has found or seen enough.</summary>
    /// <param name="after">Empty at first. Becomes the last key that was seen, or null at the end of the table.</param>
    public List<(byte[] Key, HashEntry Entry)> Search(
        int table, ref byte[]? after, Func<HashEntry, bool> isWanted, int foundMax, int seenMax)
    {
        List<(byte[], HashEntry)> found = [];
        Bind(_page, table, after);
        after = null;
        for (var seen = 1; after is null && Step(_page); seen++)
        {
            if (EntryIn(_page) is var entry && isWanted(entry)) found.Add((raw.sqlite3_column_blob(_page, 3).ToArray(), entry));
            if (found.Count == foundMax || seen == seenMax) after = raw.sqlite3_column_blob(_page, 3).ToArray();
        }

        raw.sqlite3_reset(_page);
        return found;
    }

    public void Dispose()
    {
        foreach (var statement in (sqlite3_stmt[])[_find, _put, _remove, _page]) statement.Dispose();
        _connection.Dispose();
    }

    private static void Bind(sqlite3_stmt statement, int table, ReadOnlySpan<byte> key)
    {
        raw.sqlite3_reset(statement);
        raw.sqlite3_bind_int(statement, 1, table);
        raw.sqlite3_bind_blob(statement, 2, key);
    }

    private static HashEntry EntryIn(sqlite3_stmt row) =>
        new(raw.sqlite3_column_int64(row, 0), raw.sqlite3_column_int(row, 1), raw.sqlite3_column_int(row, 2));

    private sqlite3_stmt Prepare(string sql)
    {
        Check(raw.sqlite3_prepare_v2(_connection.Handle, sql, out var statement));
        return statement;
    }

    /// <returns>Whether there is a row.</returns>
    private bool Step(sqlite3_stmt statement) => Check(raw.sqlite3_step(statement)) == raw.SQLITE_ROW;

    private int Check(int result) => result is raw.SQLITE_OK or raw.SQLITE_ROW or raw.SQLITE_DONE ? result
        : throw new ConnectorException(
            $"the worker cannot use its temporary file of row hashes: {raw.sqlite3_errmsg(_connection.Handle).utf8_to_string()}. "
            + SpaceRemedy);
}
