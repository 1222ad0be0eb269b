using ActorBroker.Connect.MongoDb;
using ActorBroker.Connect.Redis;
using ActorBroker.Connect.Stores;
using static ActorBroker.Connect.Tests.Support.SinkDriver;

namespace ActorBroker.Connect.Tests.Stores;

/// <summary>An empty target is a loss only if its last row cannot have expired.</summary>
[Trait(Tier.Name, Tier.Integration)]
[Collection(nameof(StoreServers))]
public sealed class ExpiringRowTests(StoreServers servers)
{
    [SkippableTheory]
    [InlineData("\"2999-01-01T00:00:00Z\"", "noeviction", true), InlineData("\"2001-01-01T00:00:00Z\"", "noeviction", false)]
    [InlineData("\"2999-01-01T00:00:00Z\"", "volatile-lru", false), InlineData("null", "volatile-lru", true)]
    public async Task Redis_may_drop_only_the_keys_that_have_expired_or_that_its_policy_evicts(string until, string policy, bool isLoss)
    {
        await using var redis = new RedisServer(["--maxmemory", "1gb", "--maxmemory-policy", policy]);
        await redis.StartAsync();
        var sink = DriverOf(context => new RedisStore(context), $"to={redis.Url}", "expire-field=until");
        await sink.WriteAsync(Change(1, $$"""{"until":{{until}}}"""));

        await redis.RunAsync("DEL", "items:1");

        await ExpectAsync(sink, Change(2, "{}"), isLoss);
    }

    [SkippableTheory, InlineData(2999, 60, true), InlineData(2001, 60, false), InlineData(2999, 30, false)]
    public async Task MongoDB_may_drop_only_the_documents_that_have_expired_or_whose_index_has_changed(int year, int seconds, bool isLoss)
    {
        var database = await servers.Mongo.CreateAsync();
        await database.RunAsync(
            """{ createIndexes: "items", indexes: [{ name: "ttl", key: { "seen.at": 1 }, expireAfterSeconds: 60 }] }""");
        var to = $"to={servers.Mongo.UrlOf($"{database.DatabaseNamespace}")}";
        var sink = DriverOf(context => new MongoStore(context), to, "documents=extended-json");
        var change = ("""{"_id":"1"}""", Change(0, $$"""{"document":"{ seen: [{ at: ISODate('{{year}}-01-01') }] }"}""").Item2);
        await sink.WriteAsync(change);

        await database.RunAsync($$"""{ collMod: "items", index: { name: "ttl", expireAfterSeconds: {{seconds}} } }""");
        await database.Of("items").DeleteManyAsync("{}");

        await ExpectAsync(sink, change, isLoss);
    }

    private static SinkDriver DriverOf(Func<ConnectorContext, IKeyedStore> create, params string[] settings) =>
        new(() => new StoreSink(create(Batches.Context(Path.GetTempPath(), settings)), TimeProvider.System));

    private static async Task ExpectAsync(SinkDriver sink, (string?, string?) change, bool isLoss) => Assert.Equal(
        isLoss ? "its target items was emptied" : null, (await Record.ExceptionAsync(() => sink.WriteAsync(change)))?.Message);
}
