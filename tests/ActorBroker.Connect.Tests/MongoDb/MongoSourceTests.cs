using System.Text.Json.Nodes;
using ActorBroker.Client.Connectors;
using ActorBroker.Connect.Capture;
using ActorBroker.Connect.MongoDb;
using MongoDB.Bson;
using MongoDB.Driver;

namespace ActorBroker.Connect.Tests.MongoDb;

/// <summary>Most of these are situations that users of Debezium and of other MongoDB connectors have reported.</summary>
[Trait(Tier.Name, Tier.Integration)]
[Collection(nameof(StoreServers))]
public sealed class MongoSourceTests(StoreServers servers, SharedHarness shared) : IClassFixture<SharedHarness>, IAsyncLifetime
{
    internal const string EveryType = """
        { _id: ObjectId("0123456789abcdef01234567"), int: 1, long: NumberLong("9007199254740993"), double: 0.1, nan: NaN,
          decimal: NumberDecimal("1.50"), huge: NumberDecimal("1E+6000"), text: "ü\u0000😀", flag: true, none: null,
          date: ISODate("2026-01-02T03:04:05.006Z"), far: { $date: { $numberLong: "253402300800000" } }, bytes: BinData(0, "AP8="),
          uuid: UUID("00112233-4455-6677-8899-aabbccddeeff"), old: BinData(3, "ABEiM0RVZneImaq7zN3u/w=="), stamp: Timestamp(5, 1),
          regex: /a/i, code: { $code: "x" }, min: MinKey, "a.b": [1, "x", 2.0, { at: ISODate("2026-01-02T00:00:00Z"), n: NumberLong(2) }] }
        """;

    private readonly ConnectHarness _harness = shared.Harness;
    private IMongoDatabase _database = null!;

    private string Name => _database.DatabaseNamespace.DatabaseName;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (var each in (await _harness.Catalog.ListAsync()).Values)
        {
            await _harness.Catalog.PutAsync(each with { Goal = ConnectorGoal.Delete });
        }
    }

    [SkippableFact]
    [Trait(Tier.Name, Tier.Gate)]
    public async Task Every_type_is_exact_in_the_snapshot_and_in_changes()
    {
        await CreateAsync(EveryType);
        await StartAsync("encoding=typed-json");
        await _harness.ReadAsync(TopicOf("t"), 1);
        await _database.RunAsync("""{ update: "t", updates: [{ q: {}, u: { $unset: { none: 1 } } }] }""");

        var expected = JsonNode.Parse("""
            { "_id": "0123456789abcdef01234567", "int": 1, "long": 9007199254740993, "double": 0.1, "nan": "NaN", "decimal": 1.50,
              "huge": { "$numberDecimal": "1E+6000" }, "text": "ü\u0000😀", "flag": true, "date": "2026-01-02T03:04:05.006Z",
              "far": { "$date": { "$numberLong": "253402300800000" } }, "bytes": "AP8=", "uuid": "00112233-4455-6677-8899-aabbccddeeff",
              "old": { "$binary": { "base64": "ABEiM0RVZneImaq7zN3u/w==", "subType": "03" } }, "stamp": { "$timestamp": { "t": 5, "i": 1 } },
              "regex": { "$regularExpression": { "pattern": "a", "options": "i" } }, "code": { "$code": "x" }, "min": { "$minKey": 1 },
              "a.b": [1, "x", 2.0, { "at": { "$date": "2026-01-02T00:00:00Z" }, "n": 2 }] }
            """)!.ToJsonString();
        Assert.All(await _harness.ReadAsync(TopicOf("t"), 2),
            each => Assert.Equal(expected, JsonNode.Parse(each.Value!)!["after"]!.ToJsonString()));
    }

    [SkippableFact]
    public async Task Extended_json_carries_documents_to_another_database_unchanged()
    {
        await CreateAsync(EveryType, "{ _id: NumberLong(1) }", """{ _id: "1" }""", "{ _id: { b: 1, a: 2.0 } }");
        await _database.Of("t").WithWriteConcern(WriteConcern.WMajority).UpdateOneAsync(
            """{ _id: "1" }""", new BsonDocument("$set", new BsonDocument("z", new BsonDouble(-0.0))));
        await StartAsync("documents=extended-json", "encoding=avro");
        await VerifyAsync(4);
        await _database.Of("t").DeleteOneAsync("{ _id: 1 }");
        await VerifyAsync(3);
        await _harness.CreateAsync(
            $"{Name}-copy", "mongodb-sink", $"topics={TopicOf("t")}", $"to={servers.Mongo.UrlOf(Name)}", "route=copy",
                "documents=extended-json");

        Assert.Equal(3, Assert.Single(await _harness.VerifyAsync($"{Name}-copy", default)).Equal);
        Assert.Equal(await StoredAsync("t"), await StoredAsync("copy"));

        async Task<IEnumerable<byte[]>> StoredAsync(string collection) =>
            (await _database.GetCollection<RawBsonDocument>(collection).Find("{}").Sort("{ _id: 1 }")
                .Project<RawBsonDocument>("{ _origin: 0 }").ToListAsync()).Select(each => each.ToBson());
    }

    [SkippableFact]
    public async Task A_snapshot_in_chunks_passes_keys_of_every_type_and_keeps_them_apart()
    {
        string[] ids = ["MinKey", "null", "1", "2.5", "\"1\"", "\"0123456789abcdef01234567\"", "{ a: 1 }",
            "ObjectId(\"0123456789abcdef01234567\")", "true", "MaxKey"];
        await CreateAsync([.. ids.Select(id => $"{{ _id: {id} }}")]);
        await StartAsync("chunk-rows=1");

        await VerifyAsync(ids.Length);
        Assert.Equal(ids.Length, (await _harness.ReadAsync(TopicOf("t"), ids.Length)).Count);
    }

    [SkippableFact]
    public async Task A_snapshot_ends_although_each_chunk_finds_a_newer_document()
    {
        await CreateAsync("{ _id: 0 }", "{ _id: 1 }", "{ _id: 2 }", "{ _id: 3 }", "{ _id: 4 }");
        await using var source = new MongoSource(_harness.Context(Name, $"from={servers.Mongo.UrlOf(Name)}", "tables=t", "chunk-rows=3"));
        var next = 5;

        await foreach (var batch in source.ReadAsync(new Dictionary<string, string>(), default))
        {
            if (StoredState.Empty.With(batch.Changes)[SnapshotPosition.All[$"{Name}.t"]].IsDone) return;
            Assert.InRange(next, 5, 20);
            await _database.Of("t").WithWriteConcern(WriteConcern.WMajority).InsertOneAsync(new("_id", next++));
        }
    }

    [SkippableFact]
    public async Task A_field_or_key_that_changes_its_type_is_widened_and_read_again()
    {
        await CreateAsync("""{ _id: 1, v: ISODate("2026-01-02T00:00:00Z") }""");
        await StartAsync();
        await VerifyAsync(1);
        await _database.InsertAsync("t", "{ _id: 2, added: 1 }");
        await VerifyAsync(2);
        await _database.InsertAsync("t", "{ _id: 3, v: 5 }");
        await VerifyAsync(3);
        Assert.Equal("r c c r r r", await OperationsAsync("t", 6));

        await _database.InsertAsync("t", """{ _id: "1" }""");

        await VerifyAsync(4);
        Assert.EndsWith("t r r r r", await OperationsAsync("t", 11), StringComparison.Ordinal);
    }

    [SkippableFact]
    public async Task An_update_whose_document_is_gone_is_left_to_its_delete_and_images_give_every_version()
    {
        await CreateAsync("{ _id: 1, v: 0 }");
        await _database.RunAsync("""{ create: "images", changeStreamPreAndPostImages: { enabled: true } }""");
        await _database.InsertAsync("images", "{ _id: 1, v: 0 }");
        var connector = await StartAsync("tables=*");
        await VerifyAsync(1, 1);
        await _harness.PauseAsync(connector);
        using var session = await servers.Mongo.Client.StartSessionAsync();
        session.StartTransaction();
        foreach (var collection in (string[])["t", "images"])
        {
            for (var i = 0; i < 2; i++) await _database.Of(collection).UpdateOneAsync(session, "{}", "{ $inc: { v: 1 } }");
            await _database.Of(collection).DeleteOneAsync(session, "{}");
        }

        await session.CommitTransactionAsync();
        await _harness.Catalog.PutAsync(connector);

        var changes = (await _harness.ReadAsync(TopicOf("images"), 5)).SkipLast(1).Select(each => JsonNode.Parse(each.Value!)!);
        Assert.Equal([">0", "0>1", "1>2", "2>"], changes.Select(change => $"{change["before"]?["v"]}>{change["after"]?["v"]}"));
        Assert.Equal("r d -", await OperationsAsync("t", 3));
    }

    [SkippableTheory]
    [InlineData("collMod")]
    [InlineData("create")]
    [InlineData("rename")]
    public async Task Images_that_began_and_ended_during_a_pause_give_every_version(string cause)
    {
        await CreateAsync("{ _id: 0 }");
        var connector = await StartAsync("tables=t*");
        await VerifyAsync(1);
        await _harness.PauseAsync(connector);
        await (cause == "collMod" ? _database.CreateCollectionAsync("t2") : Task.CompletedTask);
        await KeepImagesAsync(cause == "collMod" ? cause : "create", cause == "rename" ? "next" : "t2", true);
        if (cause == "rename") await _database.RenameCollectionAsync("next", "t2");
        await _database.InsertAsync("t2", "{ _id: 1, v: 0 }");
        for (var i = 0; i < 2; i++) await _database.Of("t2").UpdateOneAsync("{}", "{ $inc: { v: 1 } }");
        await KeepImagesAsync("collMod", "t2", false);
        await _harness.Catalog.PutAsync(connector);

        await VerifyAsync(1, 1);
        Assert.Equal(["0>1", "1>2"], await UpdatesAsync("t2", cause == "rename" ? 4 : 3));

        // The stream stops asking for images, and goes on.
        await Eventually.TrueAsync(
            async () => !(await _harness.Catalog.ReadPositionsAsync(connector)).ContainsKey("images"), ConnectHarness.TimeLimit);
        await _database.Of("t2").UpdateOneAsync("{}", "{ $inc: { v: 1 } }");
        await VerifyAsync(1, 1);
    }

    [SkippableFact]
    public async Task Images_that_ended_during_a_pause_are_used_up_to_their_end()
    {
        await CreateAsync("{ _id: 1, v: 0 }");
        await KeepImagesAsync("collMod", "t", true);
        var connector = await StartAsync();
        await VerifyAsync(1);
        await _harness.PauseAsync(connector);
        for (var i = 0; i < 2; i++) await _database.Of("t").UpdateOneAsync("{}", "{ $inc: { v: 1 } }");
        await KeepImagesAsync("collMod", "t", false);
        await _database.Of("t").UpdateOneAsync("{ _id: 1.0 }", "{ $inc: { v: 1 } }");

        await _harness.Catalog.PutAsync(connector);

        Assert.Equal(["0>1", "1>2", ">3"], await UpdatesAsync("t", 4));
    }

    [SkippableFact]
    public async Task A_backlog_that_is_read_ahead_has_each_change_once()
    {
        const int Count = 3000;
        await CreateAsync([.. Enumerable.Range(0, Count).Select(id => $"{{ _id: {id} }}")]);
        var connector = await StartAsync("chunk-rows=1000");
        await VerifyAsync(Count);
        await _harness.PauseAsync(connector);
        await _database.Of("t").UpdateManyAsync("{}", "{ $set: { v: 1 } }");

        await _harness.Catalog.PutAsync(connector);

        await VerifyAsync(Count);
        Assert.Equal(string.Join(' ', new string('r', Count).Concat(new string('u', Count))), await OperationsAsync("t", 2 * Count));
    }

    [SkippableFact]
    public async Task An_event_above_16_MiB_does_not_end_the_stream()
    {
        await CreateAsync("{ _id: 1 }", "{ _id: 2 }");
        await _database.RunAsync("""{ collMod: "t", changeStreamPreAndPostImages: { enabled: true } }""");
        await StartAsync("pick=_id,v?");
        await VerifyAsync(2);
        foreach (var (version, length) in (ValueTuple<int, int>[])[(1, 9_000_000), (2, 15_100_000)])
        {
            BsonDocument fields = new() { ["v"] = version, ["body"] = new string((char)('a' + version), length) };
            await _database.Of("t").UpdateManyAsync("{}", new BsonDocument("$set", fields));
        }

        await VerifyAsync(2);
        Assert.Equal("r r u u u u", await OperationsAsync("t", 6));
        Assert.Equal(
            ["""{"$numberInt":"1"}""", """{"$numberInt":"2"}"""],
            (await _harness.ReadAsync(Name + InternalNames.DeadLettersSuffix, 2)).Select(letter => System.Text.Encoding.UTF8
                .GetString(letter.Headers.Single(header => header.Key == "dead-letter.origin").Value!).Split("_id ")[1]));
    }

    [SkippableFact]
    public async Task Drops_renames_and_a_dropped_database_truncate_and_the_stream_goes_on()
    {
        await CreateAsync("{ _id: 1 }");
        await _database.InsertAsync("next", "{ _id: 2 }", "{ _id: 3 }");
        var connector = await StartAsync();
        await VerifyAsync(1);
        await servers.Mongo.AdminAsync($$"""{ renameCollection: "{{Name}}.next", to: "{{Name}}.t", dropTarget: true }""");
        await VerifyAsync(2);
        await _database.RunAsync("""{ aggregate: "t", pipeline: [{ $limit: 1 }, { $out: "t" }], cursor: {} }""");
        await VerifyAsync(1);
        await servers.Mongo.Client.DropDatabaseAsync(Name);
        await VerifyAsync(0);
        await _harness.PauseAsync(connector);
        await _database.InsertAsync("t", "{ _id: 4 }");
        await servers.Mongo.Client.DropDatabaseAsync(Name);
        await _database.InsertAsync("t", "{ _id: 5 }");
        await _harness.Catalog.PutAsync(connector);

        await VerifyAsync(1);
        Assert.Equal("r t r r t r t c t c", await OperationsAsync("t", 10));
    }

    [SkippableFact]
    public async Task A_collection_can_leave_the_settings_after_the_last_event_and_come_back()
    {
        await CreateAsync("{ _id: 1 }");
        var connector = await StartAsync("tables=*", "heartbeat=1h");
        await _database.InsertAsync("o.*(\\", "{ _id: 1 }");
        await VerifyAsync(1, 1);
        await _harness.PauseAsync(connector);
        await StartAsync("tables=t");
        await _database.Of("o.*(\\").DeleteOneAsync("{}");
        await _database.InsertAsync("t", "{ _id: 2 }");
        await VerifyAsync(2);

        await StartAsync("tables=t,o.*(\\");

        await VerifyAsync(0, 2);
    }

    [SkippableFact]
    public async Task A_mask_or_filter_that_names_no_field_holds_the_documents_back()
    {
        await CreateAsync("{ _id: 1, v: 1, card: { pin: 'secret' } }");
        await _database.Of("u").InsertOneAsync(BsonDocument.Parse("{ _id: 1 }"));
        await StartAsync("tables=*", "mask=t.pin,late?", "filter=w != 3", "running=no");
        var user = new RemedyDriver(_harness, Name);
        Assert.Contains("filter names w, but the fields are", await user.ExpectAsync("mask names t.pin, but the fields are"));
        Assert.Empty(await _harness.ReadAsync(TopicOf("t"), 0));

        await user.RunAsync("restart", "--set", "mask=pin,late?", "--set", "filter=v != 3");
        await _database.Of("u").InsertOneAsync(BsonDocument.Parse("{ _id: 2, late: 1 }"));
        await _database.Of("t").InsertOneAsync(BsonDocument.Parse("{ _id: 2, pin: 'secret' }"));

        await _harness.ReadAsync(TopicOf("t"), 2);
        await user.ExpectEqualAsync(2, 2);
        Assert.DoesNotMatch("secret", string.Concat((await _harness.ReadAsync(TopicOf("t"), 2)).Select(each => each.Value)));
    }

    [SkippableFact]
    public async Task A_document_with_a_field_twice_raises_an_alarm_and_stops_nothing()
    {
        await CreateAsync("{ _id: 1 }");
        var connector = await StartAsync("mask=v?");
        var twice = new BsonDocument { ["_id"] = 2, ["v"] = "secret", ["w"] = "secret" }.ToBson();
        twice[Array.LastIndexOf(twice, (byte)'w')] = (byte)'v';
        using var raw = new RawBsonDocument(twice);
        await _database.GetCollection<RawBsonDocument>("t").InsertOneAsync(raw);

        Assert.DoesNotContain("secret", (await _harness.ReadAsync(TopicOf("t"), 2))[1].Value, StringComparison.Ordinal);
        var letter = Assert.Single(await _harness.ReadAsync(Name + InternalNames.DeadLettersSuffix, 1));
        Assert.Contains(letter.Headers, header => header.Value.AsSpan().EndsWith("""_id {"$numberInt":"2"}"""u8));
        await _harness.StatusAsync(connector, status => status.Lag?.Alarm?.Contains("malformed", StringComparison.Ordinal) == true);
    }

    [SkippableFact]
    public async Task A_key_that_the_driver_cannot_hold_is_read_in_chunks_and_looked_up()
    {
        await CreateAsync("{ _id: 1 }", "{ _id: true }");
        using var shortUuid = new RawBsonDocument(Convert.FromHexString("12000000055F696400030000000461626300"));
        using var document = new RawBsonDocument(new BsonDocument { ["_id"] = shortUuid, ["v"] = 0 }.ToBson());
        await _database.RunCommandAsync<BsonDocument>(
            new BsonDocument { ["insert"] = "t", ["documents"] = new BsonArray { document } });
        await StartAsync("chunk-rows=1");
        await VerifyAsync(3);

        await _database.Of("t").UpdateManyAsync("{}", "{ $set: { v: 1 } }");

        await VerifyAsync(3);
    }

    [SkippableFact]
    public async Task An_update_does_not_show_the_document_of_a_later_collection_with_the_same_name()
    {
        await CreateAsync("{ _id: 1, v: 0 }");
        var connector = await StartAsync();
        await VerifyAsync(1);
        await _harness.PauseAsync(connector);
        await _database.Of("t").UpdateOneAsync("{}", "{ $set: { v: 1 } }");
        await _database.RenameCollectionAsync("t", "old");
        await _database.InsertAsync("t", "{ _id: 1, v: 2 }");

        await _harness.Catalog.PutAsync(connector);

        await VerifyAsync(1);
        Assert.Equal("r t c", await OperationsAsync("t", 3));
    }

    [SkippableFact]
    public async Task A_row_that_leaves_the_filter_is_deleted()
    {
        await CreateAsync("""{ _id: 1, state: "open" }""");
        await StartAsync("filter=state = 'open'");
        await VerifyAsync(1);

        await _database.Of("t").UpdateOneAsync("{}", """{ $set: { state: "done" } }""");

        await VerifyAsync(0);
    }

    [SkippableFact]
    public async Task Another_server_or_a_missing_collection_is_refused()
    {
        await CreateAsync("{ _id: 1 }");
        await _database.RunAsync("""{ create: "view", viewOn: "t" }""");
        Assert.Contains("is a view", await _harness.ErrorAsync(await StartAsync("tables=view", "running=no")), StringComparison.Ordinal);
        Assert.Contains("no collection x", await _harness.ErrorAsync(await StartAsync("tables=x", "running=no")), StringComparison.Ordinal);
        var connector = await StartAsync();
        await VerifyAsync(1);
        await _harness.PauseAsync(connector);
        var offsets = await _harness.Catalog.ReadPositionsAsync(connector, waitsForTransactions: true);
        var position = new StateView(offsets)[StreamPosition.Entry]!;

        // The offsets as they would be if they came from a server with another history.
        var lostEvent = new StoredState(offsets).With(StreamPosition.Entry, position with { LastEvent = position.Through + 1000 }).Texts;
        foreach (var changed in (IReadOnlyDictionary<string, string>[])[lostEvent, offsets.SetItem($"uuid {Name}.t", "00")])
        {
            await using var source = new MongoSource(_harness.Context(Name, $"from={servers.Mongo.UrlOf(Name)}", "tables=t"));
            using var limit = new CancellationTokenSource(ConnectHarness.TimeLimit);
            await Assert.ThrowsAsync<LostChangesException>(async () => await source.ReadAsync(changed, limit.Token).CountAsync());
        }
    }

    private string TopicOf(string collection) => $"{Name}.{Name}.{collection}";

    private Task<BsonDocument> KeepImagesAsync(string command, string collection, bool isOn) => _database.RunAsync(
        $$"""{ {{command}}: "{{collection}}", changeStreamPreAndPostImages: { enabled: {{(isOn ? "true" : "false")}} } }""");

    /// <summary>The field v before and after each update among the first records.</summary>
    private async Task<IEnumerable<string>> UpdatesAsync(string collection, int records) =>
        (await _harness.ReadAsync(TopicOf(collection), records)).Select(each => JsonNode.Parse(each.Value!)!)
            .Where(change => $"{change["op"]}" == "u").Select(change => $"{change["before"]?["v"]}>{change["after"]?["v"]}");

    private async Task CreateAsync(params string[] documents)
    {
        _database = await servers.Mongo.CreateAsync();
        await _database.Of("t").WithWriteConcern(WriteConcern.WMajority).InsertManyAsync(documents.Select(BsonDocument.Parse));
    }

    /// <param name="settings">With <c>running=no</c>, it does not wait for the connector to run.</param>
    private async Task<ConnectorDescription> StartAsync(params string[] settings)
    {
        var all = ConnectHarness.Settings($"from={servers.Mongo.UrlOf(Name)}", "tables=t", "heartbeat=100ms");
        foreach (var (name, value) in ConnectHarness.Settings(settings)) all[name] = value;
        var waits = !all.Remove("running");
        var known = (await _harness.Catalog.ListAsync()).GetValueOrDefault(Name) ?? new(Name, "mongodb", all);
        var connector = await _harness.Catalog.PutAsync(known with { Settings = all, Goal = ConnectorGoal.Run });
        if (!waits) return connector;
        var status = await _harness.StatusAsync(connector, each => each.State is ConnectorState.Running or ConnectorState.Failing);
        Assert.Null(status.Error);
        return connector;
    }

    private async Task<string> OperationsAsync(string collection, int count) => string.Join(
        ' ', (await _harness.ReadAsync(TopicOf(collection), count))
            .Select(each => each.Value is null ? "-" : $"{JsonNode.Parse(each.Value)!["op"]}"));

    /// <param name="rows">The documents of each collection, in the order of their names.</param>
    private async Task VerifyAsync(params long[] rows)
    {
        using var limit = new CancellationTokenSource(ConnectHarness.TimeLimit);
        var results = await _harness.VerifyAsync(Name, limit.Token);
        Assert.All(results, result => Assert.True(result is { Error: null, Different: 0 }, $"{result} {string.Join(", ", result.Keys)}"));
        Assert.Equal(rows, results.Select(result => result.Equal));
    }
}
