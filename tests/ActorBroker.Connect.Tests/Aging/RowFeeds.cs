using ActorBroker.Client.Connectors;
using MongoDB.Driver;

namespace ActorBroker.Connect.Tests.Aging;

/// <summary>A table in each kind of database, and the sources that capture or scan it.</summary>
internal sealed class RowFeeds(TestDatabase postgres, MySqlTestDatabase mariaDb, MongoServer server, IMongoDatabase mongo, Random random)
{
    /// <summary>The first rows never change, so their only records grow old.</summary>
    private const int StillRows = 5, FirstRows = 20, RowsMax = 30;
    private const string Select = "SELECT name FROM items";
    private int _versions;

    public IEnumerable<Feed> Feeds =>
    [
        new("postgres.public.items", "name", HasRows: true, async () => (await postgres.RunAsync(Select)).Split('\n')),
        new("scan.items", "name", HasRows: true, async () => (await postgres.RunAsync(Select)).Split('\n')),
        new($"mysql.{mariaDb.Name}.items", "name", HasRows: true, async () => (await mariaDb.RunAsync(Select)).Split('\n')),
        new($"mongodb.{mongo.DatabaseNamespace}.items", "name", HasRows: true,
            async () => (await mongo.AllAsync("items")).Select(document => $"{document["name"]}")),
    ];

    public IEnumerable<ConnectorDescription> Sources =>
    [
        Source("postgres", postgres.Address), Source("scan", postgres.Address), Source("mysql", mariaDb.Address),
        Source("mongodb", server.UrlOf($"{mongo.DatabaseNamespace}")),
    ];

    public async Task CreateAsync()
    {
        await RunSqlAsync("CREATE TABLE items (id int PRIMARY KEY, name varchar(20))");
        for (var id = 1; id <= FirstRows; id++) await PutAsync(id);
    }

    public async Task WriteAsync()
    {
        for (var i = 0; i < 10; i++)
        {
            var id = random.Next(StillRows, RowsMax) + 1;
            await (random.Next(3) == 0 ? DeleteAsync(id) : PutAsync(id));
        }
    }

    private static ConnectorDescription Source(string kind, string from) =>
        new(kind, kind, ConnectHarness.Settings($"from={from}", "tables=items"));

    private async Task PutAsync(int id)
    {
        var name = $"row{id}-v{++_versions}";
        var insert = $"INSERT INTO items VALUES ({id}, '{name}')";
        await postgres.RunAsync($"{insert} ON CONFLICT (id) DO UPDATE SET name = '{name}'");
        await mariaDb.RunAsync($"{insert} ON DUPLICATE KEY UPDATE name = '{name}'");
        await mongo.RunAsync($$"""{ update: "items", updates: [{ q: { _id: {{id}} }, u: { name: "{{name}}" }, upsert: true }] }""");
    }

    private async Task DeleteAsync(int id)
    {
        await RunSqlAsync($"DELETE FROM items WHERE id = {id}");
        await mongo.Of("items").DeleteOneAsync($"{{ _id: {id} }}");
    }

    private async Task RunSqlAsync(string sql) => await Task.WhenAll(postgres.RunAsync(sql), mariaDb.RunAsync(sql));
}
