using System.Text.Json.Nodes;
using ActorBroker.Connect.Tests.Postgres;
using MongoDB.Bson;

namespace ActorBroker.Connect.Tests.Stores;

/// <summary>Infinite dates and microseconds from a source with a schema, in the targets that are no SQL tables.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class ExactTimeTests(PostgresServer postgres, SharedHarness shared, StoreServers stores, SinkServers search)
    : IClassFixture<PostgresServer>, IClassFixture<SharedHarness>, IClassFixture<StoreServers>, IClassFixture<SinkServers>
{
    private const string Exact = "2026-01-02T03:04:05.000006";

    [SkippableFact]
    public async Task Each_time_arrives_unchanged()
    {
        await using var capture = await CaptureHarness.CreateAsync(postgres, shared, $"""
            CREATE TABLE t (id int PRIMARY KEY, day date, at timestamp);
            INSERT INTO t VALUES (1, 'infinity', '{Exact}'), (2, '9999-12-31', '-infinity'), (3, NULL, '2026-01-02 03:04:05.5')
            """);
        var (harness, database) = (shared.Harness, await stores.Mongo.CreateAsync());
        await stores.Redis.StartAsync();
        await capture.StartAsync("tables=t", "encoding=avro");
        await capture.ValuesAsync("t", 3);
        await using var mongo = await StartAsync("mongodb-sink", $"to={stores.Mongo.UrlOf($"{database.DatabaseNamespace}")}");
        await using var redis = await StartAsync("redis", $"to={stores.Redis.Url}");
        await using var index = await StartAsync("opensearch", $"to={await search.SearchAsync()}");
        await using var lake = await StartAsync("lake", "to=lake", "interval=0s");

        foreach (var sink in (RemedyDriver[])[mongo, redis, index]) await sink.ExpectCopiedAsync(3);
        await lake.StatusAsync(status => status.Records == 3);

        string[] expected = [$"infinity {Exact}", "9999-12-31 -infinity"];
        Assert.Equal(expected, (await search.FindAsync("times")).Values.Take(2).Select(TimesOf));
        var cached = await stores.Redis.RunAsync("MGET", "times:1", "times:2");
        Assert.Equal(expected, cached.Split('|').Select(row => TimesOf(JsonNode.Parse(row)!)));
        Assert.Equal(expected, (await Batches.ParquetAsync($"{harness.Folder}/lake")).Take(2).Select(row => $"{row["day"]} {row["at"]}"));
        var documents = await database.AllAsync("times");
        Assert.Equal<BsonValue>(["infinity", Exact, "-infinity"], [documents[0]["day"], documents[0]["at_exact"], documents[1]["at"]]);
        Assert.True(documents[0]["at"].IsBsonDateTime && documents[1]["day"].IsBsonDateTime && !documents[2].Contains("at_exact"));
        await database.Of("times").UpdateOneAsync("{ _id: 1 }", "{ $unset: { at_exact: 1 } }");
        Assert.Equal(1, Assert.Single(await mongo.VerifyAsync()).Different);

        static string TimesOf(JsonNode row) => $"{row["day"]} {row["at"]}";

        async Task<RemedyDriver> StartAsync(string kind, params string[] settings)
        {
            await harness.CreateAsync(kind, kind, [$"topics={capture.Name}.public.t", "route=times", .. settings]);
            return new(harness, kind);
        }
    }
}
