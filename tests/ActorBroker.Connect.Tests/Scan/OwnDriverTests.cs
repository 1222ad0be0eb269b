using System.Data.Common;
using System.Globalization;
using ActorBroker.Connect.Scan;
using Microsoft.Data.Sqlite;

namespace ActorBroker.Connect.Tests.Scan;

/// <summary>A scan through a user's <see cref="ScanDriver"/>. SQLite stands in for its database, with a table for the catalog.</summary>
public sealed class OwnDriverTests : IAsyncLifetime
{
    private ConnectHarness _harness = null!;
    private ScanConnector _scan = null!;
    private ScanDatabase _shop = null!;

    private string From => $"own:Data Source={_harness.Folder}/shop.db";

    public async Task InitializeAsync()
    {
        _harness = await ConnectHarness.StartAsync(options => options.WithScanDriver("own", new OwnDriver()));
        (_scan, _shop) = (new(_harness, "shop"), ScanDatabase.Of($"sqlite:{_harness.Folder}/shop.db"));
        await _shop.RunAsync("""
            CREATE TABLE items (id int PRIMARY KEY, code int, secret text); INSERT INTO items VALUES (1, 10, 's'), (2, 20, 's');
            CREATE TABLE facts (about text, kind text, name text);
            INSERT INTO facts VALUES ('items', 'column', 'id'), ('items', 'column', 'code'), ('items', 'key', 'code')
            """);
    }

    public async Task DisposeAsync() => await _harness.DisposeAsync();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_catalog_gives_the_columns_the_key_and_the_policies(bool ignoresHiddenRows)
    {
        (await _scan.TryCreateAsync(From, "tables=items")).Ok();
        await _scan.ScanAsync("items");

        await _shop.RunAsync("BEGIN; INSERT INTO facts VALUES ('items', 'policy', 'few'); DELETE FROM items WHERE id = 2; COMMIT");
        await _scan.ScanAsync("items");

        Assert.Contains("hidden-rows=ignore", await _scan.Operator.ExpectAsync("policy few may hide rows"), StringComparison.Ordinal);
        Assert.Equal(["r code=10 id=1", "r code=20 id=2"], await _scan.EventsAsync("items"));
        await (ignoresHiddenRows ? _scan.SetAsync("hidden-rows=ignore") : _shop.RunAsync("DELETE FROM facts WHERE kind = 'policy'"));
        await _scan.ScanAsync("items");
        Assert.Equal(["d code=20"], (await _scan.EventsAsync("items"))[2..]);
    }

    [Theory]
    [InlineData("2026-03-01 10:00:00.1234567", "2026-03-01 10:00:00.123456")]
    [InlineData("2026-03-01 10:00:00.123455", "2026-03-01 10:00:00.123455")]
    [InlineData("9999-12-31 23:59:59.9999999", "9999-12-31 23:59:59.999999")]
    public async Task A_lookup_finds_a_key_whose_time_was_cut(string stored, string key)
    {
        await _shop.RunAsync($"CREATE TABLE times (at datetime2); INSERT INTO times VALUES ('{stored}'), ('2026-03-01 10:00:00.123457')");
        var engine = new DriverEngine(new OwnDriver(), From["own:".Length..] + ";Pooling=false");
        ScanColumn[] columns = [new("at", "datetime2", ScanValues.TypeOf(typeof(DateTime)))];
        var table = new ScannedTable(
            new("times", ["times"], IsNamed: true), new(1, "", "times") { Columns = [new("at", 1, -1, IsKey: true, 1, 0)] }, columns,
            Cursor: null, Range: null);
        await using var connection = new ScanConnection(engine);

        var found = await connection.ReadAllAsync(new ScanStatements(engine, table).Lookup([[key]]), default);

        Assert.Equal(key, Assert.Single(found)[0]);
    }

    private sealed class OwnDriver : ScanDriver
    {
        public OwnDriver()
            : base(SqliteFactory.Instance) => (UpperCasesNames, SkipClause) = (false, "LIMIT 1 OFFSET {0}");

        public override string ColumnsQuery(IReadOnlyList<string> table) => Facts(table, "column");

        public override string PrimaryKeyQuery(IReadOnlyList<string> table) => Facts(table, "key");

        public override string RowPoliciesQuery(IReadOnlyList<string> table) => Facts(table, "policy");

        public override object ValueOf(DbDataReader reader, int ordinal) => reader.GetDataTypeName(ordinal) == "datetime2"
            ? DateTime.Parse(reader.GetString(ordinal), CultureInfo.InvariantCulture)
            : reader.GetValue(ordinal);

        private static string Facts(IReadOnlyList<string> table, string kind) =>
            $"SELECT name FROM facts WHERE about = '{table[^1]}' AND kind = '{kind}' ORDER BY rowid";
    }
}
