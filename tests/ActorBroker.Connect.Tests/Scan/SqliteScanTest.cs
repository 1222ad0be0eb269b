namespace ActorBroker.Connect.Tests.Scan;

/// <summary>Gives each test a SQLite file with the table <c>items</c>, and a connector that is not created yet.</summary>
public abstract class SqliteScanTest : IAsyncLifetime
{
    private protected SqliteScanTest(ConnectHarness harness)
    {
        var name = $"s{Guid.NewGuid():N}"[..9];
        (Harness, Shop, Scan) = (harness, new(ScanDatabase.Sqlite, $"sqlite:{harness.Folder}/{name}.db"), new(harness, name));
    }

    private protected ConnectHarness Harness { get; }

    private protected ScanDatabase Shop { get; }

    private protected ScanConnector Scan { get; }

    public Task InitializeAsync() => Shop.RunAsync(
        "CREATE TABLE items (id integer PRIMARY KEY, name text, version int)", "INSERT INTO items VALUES (1, 'apple', 1), (2, 'pear', 2)");

    public Task DisposeAsync() => Scan.DeleteAsync();

    /// <summary>Inserts the rows from 3 on.</summary>
    private protected Task FillAsync(int last) => Shop.RunAsync(
        $"WITH RECURSIVE n (i) AS (SELECT 3 UNION ALL SELECT i + 1 FROM n WHERE i < {last}) INSERT INTO items SELECT i, 'fig', i FROM n");

    private protected async Task CreateAsync(params string[] settings) => (await Scan.TryCreateAsync(Shop.From, settings)).Ok();

    /// <summary>Changes the database, and waits for a scan of a table.</summary>
    private protected async Task ChangeAsync(string sql, string table = "items")
    {
        await Shop.RunAsync($"BEGIN; {sql}; COMMIT");
        await Scan.ScanAsync(table);
    }

    private protected async Task ExpectCopyAsync(string table = "items")
    {
        await Scan.ScanAsync(table);
        Assert.Equal(await Shop.RowsAsync($"SELECT * FROM {table}"), await Scan.CopyAsync(table));
        await Scan.Operator.ExpectHealthyAsync();
    }
}
