using ActorBroker.Connect.MongoDb;
using ActorBroker.Connect.Stores;
using MongoDB.Bson;
using MongoDB.Driver;
using static ActorBroker.Connect.Tests.Support.SinkDriver;

namespace ActorBroker.Connect.Tests.Stores;

[Trait(Tier.Name, Tier.Integration)]
[Collection(nameof(StoreServers))]
public sealed class MongoSinkTests(StoreServers servers)
{
    [SkippableFact]
    public async Task Documents_follow_their_keys_and_names_and_values_stay_data()
    {
        var (database, sink) = await CreateAsync(servers.Mongo);
        await sink.WriteAsync(Change(1, """{"id":1,"gone":1,"body":"long"}"""), Row(2, "{}"), Row(3, "{}"));
        var rejected = await sink.RejectedAsync(
            Change(1, """{"id":1,"_id":"own","a.b":"$body","_unchanged":["body"]}"""), Row(2, null), ("""{"id":{"$ne":0}}""", null),
            Row(4, """{"$set":{"v":1}}"""), Row(5, """{"a\u0000":1}"""), ("""{"id":[1]}""", "{}"),
            Row(6, """{"big":9007199254740993,"half":0.5,"exact":0.12345678901234567890123}"""),
                Typed(7, "bytes", "\"AP8=\""));

        Assert.Equal(4, rejected.Count());
        AssertDocuments(await database.AllAsync("items"), """{ _id: 1, id: 1, _id_: "own", "a.b": "$body", body: "long" }""", "{ _id: 3 }",
            """{ _id: 6, big: NumberLong("9007199254740993"), half: 0.5, exact: NumberDecimal("0.12345678901234567890123") }""",
            """{ _id: 7, v: BinData(0, "AP8=") }""");
        await database.DropCollectionAsync("items");
        Assert.Contains("dropped or replaced", await sink.FailureAsync(Row(1, "{}")), StringComparison.Ordinal);
    }

    [SkippableTheory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Refusals_truncates_and_replays_work_with_and_without_transactions(bool isReplicaSet)
    {
        await using var standalone = new MongoServer { IsReplicaSet = false };
        var server = isReplicaSet ? servers.Mongo : standalone;
        var (database, _) = await CreateAsync(server);
        await database.RunAsync("""{ createIndexes: "items", indexes: [{ key: { v: 1 }, name: "v", unique: true }] }""");
        await database.InsertAsync("items", """{ _id: 0, v: "foreign" }""");
        await using var sink = Create(server.UrlOf($"{database.DatabaseNamespace}"));
        await sink.OpenAsync(default);
        SinkBatch First() => Batches.At(0, Row(1, """{"v":1}"""), Row(2, """{"v":1}"""), Row(3, """{"v":3}"""));
        foreach (var batch in (SinkBatch[])[First(), First()])
        {
            await sink.WriteAsync(batch, default);
            Assert.Equal(1, Assert.Single(batch.Rejected).Key.Offset.Value);
        }

        Assert.Equal(3, await database.Of("items").CountDocumentsAsync("{}"));
        await sink.WriteAsync(Batches.At(3, ("{}", """{"op":"t","source":{"connector":"x"}}"""), Row(2, """{"v":1}""")), default);
        await sink.WriteAsync(First(), default);

        AssertDocuments(await database.AllAsync("items"), """{ _id: 0, v: "foreign" }""", "{ _id: 2, v: 1 }");
        if (isReplicaSet) return;
        var source = new SourceDriver("mongodb", new(), $"from={server.UrlOf("shop")}", "tables=*");
        Assert.Contains("--replSet", await source.ErrorAsync(), StringComparison.Ordinal);
    }

    [SkippableFact]
    public async Task In_a_collection_that_ignores_case_no_key_removes_or_replaces_another_unnoticed()
    {
        var (database, sink) = await CreateAsync(servers.Mongo);
        await database.RunAsync("""{ create: "items", collation: { locale: "en", strength: 2 } }""");
        await sink.WriteAsync(("A", "{}"));

        sink.Partition = 1;
        await sink.WriteAsync(("a", null));

        Assert.Single(await sink.RejectedAsync(("a", "{}")));
        AssertDocuments(await database.AllAsync("items"), """{ _id: "A" }""");
    }

    [SkippableTheory, InlineData(true), InlineData(false)]
    public async Task Keys_that_change_case_end_as_in_the_source_in_any_order_of_the_partitions(bool isReplicaSet)
    {
        await using var standalone = new MongoServer { IsReplicaSet = false };
        var (database, sink) = await CreateAsync(isReplicaSet ? servers.Mongo : standalone);
        await database.RunAsync("""{ create: "items", collation: { locale: "en", strength: 2 } }""");

        var expected = await Sql.KeysAndNamesTests.ChangeCasesAsync(sink);

        var documents = (await database.AllAsync("items")).OrderBy(each => each["v"]);
        Assert.Equal(expected, string.Join('\n', documents.Select(each => $"{each["_id"]}|{each["v"]}|{each["large"]}")));
    }

    [SkippableTheory, InlineData("8", "NumberLong(8)"), InlineData("{ n: 6 }", "{ n: 6.0 }")]
    public async Task A_key_that_changes_its_type_of_number_survives_the_partition_of_the_old_one(string old, string current)
    {
        var database = await servers.Mongo.CreateAsync();
        var sink = new SinkDriver(() => Create(servers.Mongo.UrlOf($"{database.DatabaseNamespace}"), "documents=extended-json"));
        await sink.WriteAsync(Put(current));

        sink.Partition = 1;
        await sink.WriteAsync(Put("1"), Put(old), (Put(old).Key, null));
        AssertDocuments(await database.AllAsync("items"), "{ _id: 1 }", $"{{ _id: {current} }}");
        await sink.WriteAsync(Put(old));
        sink.Partition = 0;
        await sink.WriteAsync((Put(current).Key, null));

        AssertDocuments(await database.AllAsync("items"), "{ _id: 1 }", $"{{ _id: {old} }}");

        static (string? Key, string? Value) Put(string id) => ($$"""{"_id":"{{id}}"}""", Change(0, """{"document":"{}"}""").Item2);
    }

    [SkippableFact]
    public async Task A_decimal_key_survives_its_earlier_notations()
    {
        var (database, sink) = await CreateAsync(servers.Mongo);

        await Sql.KeysAndNamesTests.ChangeZerosAsync(sink);

        Assert.Equal(3, Assert.Single(await database.AllAsync("items"))["v"].ToInt32());
    }

    private static void AssertDocuments(List<BsonDocument> actual, params string[] expected) =>
        Assert.Equal(expected.Select(each => BsonText.Canonical(BsonDocument.Parse(each))), actual.Select(BsonText.Canonical));

    private static StoreSink Create(string url, params string[] settings) =>
        new(new MongoStore(Batches.Context(".", [$"to={url}", .. settings])), TimeProvider.System);

    private static async Task<(IMongoDatabase, SinkDriver)> CreateAsync(MongoServer server)
    {
        var database = await server.CreateAsync();
        return (database, new(() => Create(server.UrlOf($"{database.DatabaseNamespace}"))));
    }
}
