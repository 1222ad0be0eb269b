using System.Data.Common;
using MySqlConnector;

namespace ActorBroker.Connect.Tests.Capture.Copies;

internal sealed class MariaDbCopiedTables(MariaDbModelServers servers, ModelSeed seed, int number) : SqlCopiedTables(seed, number)
{
    private const string Session =
        "SET time_zone = '+00:00', sql_mode = 'STRICT_ALL_TABLES,NO_BACKSLASH_ESCAPES', tx_isolation = 'REPEATABLE-READ'";

    protected override string SourceAddress => servers.Source.Of(Name).Address;

    protected override string TargetAddress => $"mariadb:{servers.Target.Of(Name).Address}";

    protected override string Definition =>
        $"(id {KeyType switch { 0 => "int", 1 => "varchar(20)", _ => "binary(4)" }} PRIMARY KEY, n bigint, s text, b blob, "
        + "d decimal(10,2), f double, day date, wall datetime(6), instant timestamp(6) NULL) COLLATE utf8mb4_general_ci";

    protected override string SeriesKey => "seq";

    public override async Task<string[]> ReadAsync(bool isCopy)
    {
        var server = isCopy ? servers.Target : servers.Primary;
        string[] tables = isCopy || await server.Of(Name).RunAsync("SHOW TABLES LIKE 'u'") == "u" ? ["t", "u"] : ["t"];
        var queries = tables.Select(each => $"SELECT '{each}', id, n, quote(s), b, d, f, day, wall, instant FROM {TableOf(each, isCopy)}");
        return await ModelServers.RunAsync(
            "mariadb", "--no-defaults", "--host=127.0.0.1", $"--port={server.Port}", "--user=root", "--skip-ssl", "--binary-as-hex",
            "--batch", "--skip-column-names", "--default-character-set=utf8mb4", $"--execute={Session}; {string.Join("; ", queries)}");
    }

    protected override async Task<DbConnection> OpenAsync(bool isCopy)
    {
        var session = new MySqlConnection($"{(isCopy ? servers.Target : servers.Primary).Of("mysql").Address};Pooling=false");
        await session.OpenAsync();
        await using var command = new MySqlCommand(Session, session);
        await command.ExecuteNonQueryAsync();
        return session;
    }

    protected override bool IsExpected(DbException refusal) =>
        refusal is MySqlException { ErrorCode: MySqlErrorCode.DuplicateKeyEntry or MySqlErrorCode.NoSuchTable };

    protected override string BytesOf(string hex) => $"x'{hex}'";

    protected override string Series(int count) => $"seq_1001_to_{1000 + count}";
}
