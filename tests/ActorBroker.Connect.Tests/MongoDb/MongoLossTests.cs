using ActorBroker.Client.Connectors;
using ActorBroker.Connect.MongoDb;
using ActorBroker.Connect.Tests.Capture;
using MongoDB.Bson;
using MongoDB.Driver;

namespace ActorBroker.Connect.Tests.MongoDb;

/// <summary>A topic equals its collection, or the status names a remedy that makes it so.</summary>
[Trait(Tier.Name, Tier.Integration)]
[Collection(nameof(StoreServers))]
public sealed class MongoLossTests(StoreServers servers, SharedHarness shared) : IClassFixture<SharedHarness>, IAsyncLifetime
{
    private IMongoDatabase _database = null!;
    private ConnectorDescription? _connector;

    private RemedyDriver User => new(shared.Harness, _connector!.Name);

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _connector is null ? Task.CompletedTask : User.RunAsync("delete");

    [SkippableTheory]
    [InlineData("t", "json")]
    [InlineData("t x", "avro")]
    public async Task A_reset_remembers_a_dropped_collection(string collection, string encoding)
    {
        await StartAsync(collection, "1", $"encoding={encoding}");
        await User.RunAsync("pause");
        await _database.DropCollectionAsync(collection);
        await User.RunAsync("offsets", "--reset");
        await User.RunAsync("resume");

        await User.ExpectEqualAsync(0, 1);
        await _database.InsertAsync(collection, "{ _id: 3 }");
        await User.ExpectEqualAsync(1, 1);
    }

    [SkippableTheory]
    [InlineData("{ n: 1 }", "{ n: 1.0 }", "fields")]
    [InlineData("{ n: 1.0 }", "{ n: 1 }", "fields")]
    [InlineData("NumberDecimal('1.0')", "NumberDecimal('1.00')", "fields")]
    [InlineData("1", "NumberLong(1)", "extended-json")]
    [InlineData("NumberLong(1)", "1", "extended-json")]
    public async Task Equal_ids_of_different_types_are_one_document(string id, string equalId, string documents)
    {
        await StartAsync("t", id, $"documents={documents}");

        await _database.Of("t").ReplaceOneAsync($"{{ _id: {equalId} }}", BsonDocument.Parse($"{{ _id: {equalId}, v: 1 }}"));
        await User.ExpectEqualAsync(1, 1);
        await _database.Of("t").UpdateOneAsync($"{{ _id: {id} }}", "{ $set: { v: 2 } }");
        await User.ExpectEqualAsync(1, 1);
        await _database.Of("t").DeleteOneAsync($"{{ _id: {id} }}");
        await User.ExpectEqualAsync(0, 1);
    }

    [SkippableFact]
    public async Task Views_and_time_series_are_neither_captured_nor_compared()
    {
        await StartAsync("t", "1");
        await _database.RunAsync("""{ create: "view", viewOn: "t" }""");
        await _database.RunAsync("""{ create: "series", timeseries: { timeField: "at" } }""");
        await _database.InsertAsync("series", """{ at: ISODate("2026-01-02T00:00:00Z") }""");
        await User.ExpectEqualAsync(1, 1);

        await _database.DropCollectionAsync("view");
        await _database.DropCollectionAsync("t");
        await _database.RunAsync("""{ create: "t", viewOn: "u" }""");
        await User.ExpectEqualAsync(0, 1);
    }

    [SkippableFact]
    public async Task One_collections_problem_does_not_stop_the_others()
    {
        await StartAsync("t_old", "1");
        await _database.InsertAsync("t.old", "{ _id: 1 }");
        await _database.Of("t_old").InsertOneAsync(new(Enumerable.Range(0, 1100).ToDictionary(n => n == 0 ? "_id" : $"f{n}", _ => 2)));
        await _database.InsertAsync("u", "{ _id: 2 }");

        await shared.Harness.ReadAsync($"{_connector!.Name}.{_connector.Name}.u", 2);
        await User.RunAsync("restart");
        await User.ExpectAsync(".t.old to exclude-tables");
        await User.RunAsync("restart", "--set", "exclude-tables=t.old", "--set", "documents=extended-json");
        await User.RunAsync("snapshot", "*");
        await User.ExpectEqualAsync(2, 2);
    }

    [SkippableFact]
    public async Task The_first_position_names_the_last_change_in_the_snapshot_so_that_a_restore_is_noticed()
    {
        await StartAsync("t", "1");
        using var session = await servers.Mongo.Client.StartSessionAsync();
        await _database.Of("t").InsertOneAsync(session, new("_id", 2));
        await (await servers.Mongo.CreateAsync()).InsertAsync("other", "{ _id: 1 }");

        await User.RunAsync("offsets", "--reset");

        var catalog = shared.Harness.Catalog;
        var offsets = await catalog.ReadPositionsAsync((await catalog.ListAsync())[_connector!.Name], waitsForTransactions: true);
        Assert.Equal(StreamPosition.TimeOf(session.OperationTime), new StateView(offsets)[StreamPosition.Entry]!.LastEvent);
    }

    [SkippableTheory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_collection_whose_schema_is_refused_is_left_out_until_the_registry_accepts_it(bool relaxes)
    {
        await StartAsync("t", "1, v: 1", "encoding=avro", "format=after");

        await _database.InsertAsync("t", "{ _id: 2, v: 'text' }");
        await _database.InsertAsync("u", "{ _id: 2 }");

        await User.ExpectAsync("not captured");
        await User.RunAsync("snapshot", "t");
        await shared.Harness.ReadAsync($"{_connector!.Name}.{_connector.Name}.u", 2);
        Assert.Single(await shared.Harness.ReadAsync($"{_connector.Name}.{_connector.Name}.t", 1));
        Assert.Equal(1, (await User.TryAsync("verify")).ExitCode);
        await (relaxes ? SubjectRemedy.FollowAsync(shared.Harness, User) : User.RunAsync("restart", "--set", "exclude-tables=t"));
        await User.ExpectEqualAsync(relaxes ? [2, 2] : [2]);
    }

    private async Task StartAsync(string collection, string id, params string[] settings)
    {
        _database = await servers.Mongo.CreateAsync();
        await _database.InsertAsync(collection, $"{{ _id: {id} }}");
        await _database.InsertAsync("u", "{ _id: 1 }");
        var name = _database.DatabaseNamespace.DatabaseName;
        _connector = await shared.Harness.CreateAsync(
            name, "mongodb", [$"from={servers.Mongo.UrlOf(name)}", "tables=*", "heartbeat=100ms", .. settings]);
        await User.ExpectEqualAsync(1, 1);
    }
}
