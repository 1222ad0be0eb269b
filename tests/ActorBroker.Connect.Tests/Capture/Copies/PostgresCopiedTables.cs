using System.Data.Common;
using Npgsql;

namespace ActorBroker.Connect.Tests.Capture.Copies;

internal sealed class PostgresCopiedTables(PostgresModelServers servers, ModelSeed seed, int number) : SqlCopiedTables(seed, number)
{
    private const string Database = PostgresModelServers.Database;
    private const string Session =
        "-c TimeZone=UTC -c DateStyle=ISO -c bytea_output=hex -c extra_float_digits=1 -c standard_conforming_strings=on";

    protected override string SourceAddress => servers.Source.Of(Database).Address;

    protected override string TargetAddress => $"{servers.Target.Of(Database).Address};Search Path={Name},public";

    protected override string Definition =>
        $"(id {KeyType switch { 0 => "int", 1 => "citext", _ => "bytea" }} PRIMARY KEY, n bigint, s text, b bytea, "
        + "d numeric(10,2), f float8, day date, wall timestamp, instant timestamptz)";

    protected override string SeriesKey => KeyType == 2 ? "int4send(seq)" : "seq";

    public override async Task<string[]> ReadAsync(bool isCopy)
    {
        var server = isCopy ? servers.Target : servers.Source;
        string[] tables = isCopy || await server.Of(Database).RunAsync($"SELECT to_regclass('{Name}.u')") is not "" ? ["t", "u"] : ["t"];
        var queries = tables.Select(each => $"SELECT '{each}', (id, n, s, b, d, f, day, wall, instant)::text FROM {TableOf(each, isCopy)}");
        return await ModelServers.RunAsync(
            PostgresServer.Psql, "--no-psqlrc", "--no-align", "--tuples-only", $"--command={string.Join(" UNION ALL ", queries)}",
            $"host=127.0.0.1 port={server.Port} user=postgres dbname={Database} sslmode=disable gssencmode=disable options='{Session}'");
    }

    protected override async Task<DbConnection> OpenAsync(bool isCopy)
    {
        var address = (isCopy ? servers.Target : servers.Source).Of(Database).Address;
        var session = new NpgsqlConnection($"{address};Pooling=false;GSS Encryption Mode=Disable;Options={Session}");
        await session.OpenAsync();
        return session;
    }

    protected override bool IsExpected(DbException refusal) => refusal.SqlState
        is PostgresErrorCodes.UniqueViolation or PostgresErrorCodes.UndefinedTable or PostgresErrorCodes.InFailedSqlTransaction;

    protected override string BytesOf(string hex) => $@"'\x{hex}'";

    protected override string Series(int count) => $"generate_series(1001, {1000 + count}) seq";
}
