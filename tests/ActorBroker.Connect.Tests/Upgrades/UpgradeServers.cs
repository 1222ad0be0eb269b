using MongoDB.Driver;

namespace ActorBroker.Connect.Tests.Upgrades;

/// <summary>The servers that the connectors read and write, which keep running while the node is replaced.</summary>
public sealed class UpgradeServers : IAsyncLifetime, IDisposable
{
    private readonly PostgresServer _postgres = new();
    private readonly MySqlServers _mySql = new();
    private readonly StoreServers _stores = new();

    /// <summary>The PostgreSQL database that sources read.</summary>
    internal TestDatabase Shop { get; private set; } = null!;

    /// <summary>The PostgreSQL database that sinks write.</summary>
    internal TestDatabase Copy { get; private set; } = null!;

    internal MySqlTestDatabase MariaDb { get; private set; } = null!;

    internal MySqlTestDatabase MySql { get; private set; } = null!;

    internal IMongoDatabase MongoShop => _stores.Mongo.Client.GetDatabase("shop");

    internal IMongoDatabase MongoCopy => _stores.Mongo.Client.GetDatabase("copy");

    internal RedisServer Redis => _stores.Redis;

    internal SinkServers Search { get; } = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() =>
        Task.WhenAll(_postgres.DisposeAsync(), _mySql.DisposeAsync(), _stores.DisposeAsync(), Search.DisposeAsync());

    public void Dispose() => Search.Dispose();

    internal string UrlOf(IMongoDatabase database) => _stores.Mongo.UrlOf(database.DatabaseNamespace.DatabaseName);

    /// <summary>Called by the test, because only a test can be skipped for a missing program.</summary>
    internal Task StartAsync() => Task.WhenAll(
        Search.SearchAsync(), _stores.Mongo.StartAsync(), Redis.StartAsync(),
        Task.Run(async () => (Shop, Copy) = (await _postgres.CreateAsync(), await _postgres.CreateAsync())),
        Task.Run(async () => MariaDb = await _mySql[MySqlServers.MariaDb].CreateAsync()),
        Task.Run(async () => MySql = await _mySql[MySqlServers.MySql].CreateAsync()));
}
