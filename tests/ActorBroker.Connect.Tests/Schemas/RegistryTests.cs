using System.Text.Json;
using System.Text.Json.Nodes;
using System.Web;
using ActorBroker.Client;
using ActorBroker.Connect.Schemas;
using ActorBroker.Messages;
using ActorBroker.Registry.Schemas;
using ActorBroker.Registry.Schemas.Formats;

namespace ActorBroker.Connect.Tests.Schemas;

/// <summary>Several registries share only their topic, as on several nodes. Requests go to them round-robin.</summary>
public sealed class RegistryTests(RegistryTests.Cluster cluster) : IClassFixture<RegistryTests.Cluster>
{
    private SchemaRegistry[] _registries = [.. Enumerable.Range(0, 3).Select(_ => new SchemaRegistry(cluster.Harness.System))];
    private int _requestCount;

    [Fact]
    public async Task Concurrent_registries_agree_after_compaction_and_never_reuse_an_id()
    {
        await RequestAsync("PUT config/race", new { compatibility = "none" });
        var ids = await Task.WhenAll(Enumerable.Range(0, 16).Select(i => RegisterAsync("race", AvroRecord($"f{i / 2}"))));
        Assert.All(ids.Chunk(2), pair => Assert.Equal(pair[0], pair[1]));
        Assert.Equal(8, ids.Distinct().Count());
        Assert.Equal("[1,2,3,4,5,6,7,8]", await RequestAsync("GET subjects/race/versions"));

        var erased = await RegisterAsync("erased", AvroRecord("secret"));
        await RequestAsync("DELETE subjects/erased");
        await RequestAsync("DELETE subjects/erased?permanent=true");
        var before = await RequestAsync("GET schemas");
        await cluster.Harness.Client.Admin.AlterConfigsAsync(
            SchemaRegistry.Topic,
            new Dictionary<string, string> { ["segment.ms"] = "100", ["min.cleanable.dirty.ratio"] = "0", ["delete.retention.ms"] = "0" });
        await Eventually.TrueAsync(
            async () =>
            {
                await cluster.Harness.ProduceAsync(SchemaRegistry.Topic, ("invalid key", "{"));
                return !(await cluster.Node.ReadAsync(SchemaRegistry.Topic)).Any(record => record.Value?.Span.IndexOf("secret"u8) >= 0);
            },
            ConnectHarness.TimeLimit);

        _registries = [new(cluster.Harness.System)];
        Assert.Equal(before, await RequestAsync("GET schemas"));
        Assert.Equal(erased + 1, await RegisterAsync("erased", AvroRecord("another")));
    }

    [Fact]
    public async Task Versions_are_soft_deleted_before_they_are_permanently_deleted()
    {
        var (first, second) = (await RegisterAsync("life", AvroRecord("x", "y")), await RegisterAsync("life", AvroRecord("x")));
        Assert.Equal(first, await RegisterAsync("twin", AvroRecord("x", "y")));
        (string Request, string Response)[] steps =
        [
            ($"GET schemas/ids/{first}/subjects", """["life","twin"]"""), ("GET subjects?subjectPrefix=li", """["life"]"""),
            ("GET subjects/absent/versions", "40401"), ("GET subjects/life/versions/3", "40402"), ("GET subjects/life/versions/0", "42202"),
            ("GET config/life", "40408"),
            ("GET config/life?defaultToGlobal=true", """{"compatibilityLevel":"BACKWARD"}"""), ("POST subjects/life/versions", "400"),
            ("DELETE subjects/life/versions/2?permanent=true", "40407"), ("DELETE subjects/life/versions/latest", "2"),
            ("DELETE subjects/life/versions/2", "40406"),
            ("GET subjects/life/versions", "[1]"), ("GET subjects/life/versions?deleted=true", "[1,2]"),
            ($"GET schemas/ids/{second}/schema", AvroRecord("x").Schema),
            ("DELETE subjects/life?permanent=true", "40405"), ("DELETE subjects/life", "[1]"), ("DELETE subjects/life", "40404"),
            ("GET subjects?subjectPrefix=li", "[]"),
            ("DELETE subjects/life?permanent=true", "[1,2]"), ($"GET schemas/ids/{second}", "40403"),
            ($"GET schemas/ids/{first}/versions", """[{"subject":"twin","version":1}]"""),
        ];
        foreach (var step in steps) Assert.Equal(step, (step.Request, await RequestAsync(step.Request)));
        Assert.Equal("40403", await RequestAsync("POST subjects/twin", AvroRecord("x")));
        Assert.Equal("409", await RequestAsync("POST subjects/twin/versions", AvroRecord("z")));
        Assert.Equal("42203", await RequestAsync("PUT config", new { compatibility = "SIDEWAYS" }));
    }

    [Fact]
    public async Task Compatibility_level_sets_the_direction_and_the_transitivity()
    {
        await RequestAsync("PUT config/levels", new { compatibility = "NONE" });
        await RegisterAsync("levels", AvroRecord("a", "b"));
        await RegisterAsync("levels", AvroRecord("b", "c"));
        Given[] candidates = [AvroRecord("b"), AvroRecord("c"), AvroRecord("b", "c"), AvroRecord("a", "b", "c")];
        (string Level, string Fits)[] levels =
            [("NONE", "++++"), ("BACKWARD", "+++-"), ("BACKWARD_TRANSITIVE", "+---"), ("FORWARD", "--++"), ("FORWARD_TRANSITIVE", "---+"),
                ("FULL", "--+-"), ("FULL_TRANSITIVE", "----")];
        foreach (var each in levels)
        {
            await RequestAsync("PUT config/levels", new { compatibility = each.Level });
            var responses = await Task.WhenAll(
                candidates.Select(candidate => RequestAsync("POST compatibility/subjects/levels/versions", candidate)));
            Assert.Equal(
                each,
                (each.Level, string.Concat(responses.Select(response => (bool)JsonNode.Parse(response)!["is_compatible"]! ? '+' : '-'))));
        }
    }

    [Theory]
    [InlineData("AVRO", "x.Part", "{'type':'fixed','name':'x.Part','size':1}", "{'type':'array','items':'x.Part'}")]
    [InlineData(
        "JSON", "part.json", "{'$defs':{'p':{'const':1}}}",
        "{'$id':'https://example.com/whole.json','items':{'$ref':'part.json#/$defs/p'}}")]
    [InlineData(
        "PROTOBUF", "x/part.proto", "package x; message Part { required int32 a = 1; }",
        "import 'x/part.proto'; message Whole { optional x.Part part = 1; }")]
    public async Task References_are_resolved_and_prevent_deletion_of_their_targets(string type, string name, string part, string whole)
    {
        var subject = $"{type}-part";
        await RequestAsync($"PUT config/{subject}", new { compatibility = "NONE" });
        await RegisterAsync(subject, new(part.Replace('\'', '"'), type));
        await RegisterAsync(subject, new(part.Replace('\'', '"').Replace('1', '2'), type));
        var id = await RegisterAsync(type, Whole(1));

        Assert.Equal("42201", await RequestAsync($"POST subjects/{type}/versions", Whole(3)));
        Assert.Equal("409", await RequestAsync($"POST subjects/{type}/versions", Whole(-1)));
        Assert.Equal("40301", await RequestAsync($"POST subjects/{type}/versions", Whole(1), (_, topic) => topic == type));
        Assert.Equal($"[{id}]", await RequestAsync($"GET subjects/{subject}/versions/1/referencedby"));
        Assert.Equal("42206", await RequestAsync($"DELETE subjects/{subject}"));
        Assert.Equal(
            id, await RegisterAsync(type, Whole(1) with { Schema = await RequestAsync($"GET schemas/ids/{id}/schema?format=serialized") }));

        Given Whole(int version) => new(whole.Replace('\'', '"'), type, [new(name, subject, version)]);
    }

    [Fact]
    public async Task Import_keeps_ids_and_versions_in_any_order_and_overwrites_nothing()
    {
        const string Post = "POST subjects/moved/versions";
        Given late = AvroRecord("late") with { Id = 9000, Version = 7 }, early = AvroRecord("early") with { Id = 8000, Version = 3 };
        Assert.Equal("42205", await RequestAsync(Post, late));
        Assert.Equal("""{"mode":"IMPORT"}""", await RequestAsync("PUT mode/moved", new { mode = "IMPORT" }));
        Assert.Equal("40301", await RequestAsync(Post, late, (_, topic) => topic == "moved"));
        foreach (var schema in new[] { late, early, late }) Assert.Equal(schema.Id, await RegisterAsync("moved", schema));
        Given[] conflicts = [early with { Id = 9000, Version = 8 }, early with { Id = 8001 }, AvroRecord()];
        foreach (var schema in conflicts) Assert.Equal("42205", await RequestAsync(Post, schema));
        await RequestAsync("DELETE mode/moved");

        _registries = [new(cluster.Harness.System)];
        Assert.Equal(9001, await RegisterAsync("moved", AvroRecord()));
        Assert.Equal("[3,7,8]", await RequestAsync("GET subjects/moved/versions"));
        Assert.Equal(early.Schema, await RequestAsync("GET schemas/ids/8000/schema"));
        Assert.Equal("42205", await RequestAsync("PUT mode/moved", new { mode = "IMPORT" }));
        await RequestAsync("PUT mode/moved?force=true", new { mode = "IMPORT" });
        Assert.Equal("""{"mode":"IMPORT"}""", await RequestAsync("GET mode/moved"));
    }

    [Fact]
    public async Task A_read_only_subject_serves_known_schemas_and_refuses_changes()
    {
        var id = await RegisterAsync("frozen", AvroRecord("p", "q"));
        Assert.Equal("42204", await RequestAsync("PUT mode/frozen", new { mode = "ICE" }));
        await RequestAsync("PUT mode/frozen", new { mode = "READONLY" });
        Assert.Equal(id, await RegisterAsync("frozen", AvroRecord("p", "q")));
        Assert.Equal("42205", await RequestAsync("POST subjects/frozen/versions", AvroRecord("p")));
        Assert.Equal("42205", await RequestAsync("DELETE subjects/frozen"));
    }

    [Fact]
    public async Task DeletedOnly_lists_what_is_soft_deleted()
    {
        await RegisterAsync("gone", AvroRecord("g", "h"));
        await RegisterAsync("gone", AvroRecord("g"));
        await RequestAsync("DELETE subjects/gone/versions/1");
        Assert.Equal("[1]", await RequestAsync("GET subjects/gone/versions?deletedOnly=true"));
        Assert.Equal("[]", await RequestAsync("GET subjects?subjectPrefix=gone&deletedOnly=true"));
        await RequestAsync("DELETE subjects/gone");
        Assert.Equal("""["gone"]""", await RequestAsync("GET subjects?subjectPrefix=gone&deletedOnly=true"));
    }

    [Fact]
    public async Task A_config_is_kept_or_refused()
    {
        await RequestAsync("PUT config/tuned", new { compatibility = "FULL" });
        Assert.Equal("""{"normalize":true}""", await RequestAsync("PUT config/tuned", new { normalize = true }));
        Assert.Equal("42205", await RequestAsync("PUT config/tuned", new { compatibility = "NONE", alias = "other" }));
        Assert.Equal("""{"compatibilityLevel":"FULL","normalize":true}""", await RequestAsync("DELETE config/tuned"));
        Assert.Equal("40408", await RequestAsync("GET config/tuned"));
    }

    [Theory]
    [InlineData("'string'", "'2026-01-02T03:04:05Z'", "null")]
    [InlineData("['null','int']", "1", "3000000000")]
    [InlineData("{'type':'array','items':{'type':'enum','name':'E','symbols':['A']}}", "['A']", "['B']")]
    public async Task The_default_of_a_new_Avro_field_must_have_its_type(string type, string good, string bad)
    {
        Assert.Equal("42201", await RequestAsync($"POST subjects/default{bad.Length}/versions", With(bad)));
        await RegisterAsync($"default{bad.Length}", With(good));

        Given With(string value) =>
            new($$"""{'type':'record','name':'R','fields':[{'name':'a','type':{{type}},'default':{{value}}}]}""".Replace('\'', '"'));
    }

    [Theory]
    [InlineData("symbol", "AVRO", "{'type':'enum','name':'State','symbols':['on hold']}")]
    [InlineData("primitive", "AVRO", "{'type':'enum','name':'int','symbols':['A']}")]
    [InlineData("dangling", "JSON", "{'items':{'$dynamicRef':'#absent'}}")]
    public async Task Flawed_schema_is_refused_unless_it_is_stored_and_then_it_can_evolve(string subject, string type, string text)
    {
        var flawed = new Given(text.Replace('\'', '"'), type);
        Assert.Equal("42201", await RequestAsync($"POST subjects/{subject}/versions", flawed));
        Assert.Equal("42201", await RequestAsync($"POST compatibility/subjects/{subject}/versions", flawed));

        var id = 1 + await RegisterAsync($"{subject}-before", AvroRecord(subject));
        await RequestAsync($"PUT mode/{subject}", new { mode = "IMPORT" });
        await RegisterAsync(subject, flawed with { Id = id, Version = 1 });
        await RequestAsync($"DELETE mode/{subject}");

        Assert.Equal((id, id), (await RegisterAsync(subject, flawed), await RegisterAsync($"{subject}-copy", flawed)));
        Assert.Equal(id + 1, await RegisterAsync(subject, flawed with { Schema = flawed.Schema[..^1] + ""","doc":"next"}""" }));
    }

    [Theory]
    [InlineData("""
        syntax = "proto3"; package p; import "confluent/meta.proto"; import "confluent/type/decimal.proto"; option java_package = "x.y";
        message M {
          message A {} map<string, A> as = 1; message B {} oneof o { B b = 2; E e = 3; } optional sint32 n = 4 [deprecated = true];
          confluent.type.Decimal d = 5 [(confluent.field_meta) = { params: [{ key: "scale", value: "2" }, { key: "k", value: "v" }] }];
          reserved 8 to 9; reserved "old";
        }
        enum E { NONE = 0; } service S { rpc Call (M) returns (stream M); }
        """)]
    [InlineData("""syntax = "proto2"; message M { required int32 a = 1; optional string b = 2 [default = "x"]; extensions 10 to max; }""")]
    public async Task A_descriptor_is_returned_as_the_text_of_the_same_schema(string text)
    {
        var id = await RegisterAsync($"descriptor{text.Length}", new(new ProtobufSchema(text, []).Serialized, "PROTOBUF"));
        var returned = await RequestAsync($"GET schemas/ids/{id}/schema");
        Assert.StartsWith("syntax = ", returned, StringComparison.Ordinal);
        Assert.Equal(id, await RegisterAsync($"descriptor{text.Length}", new(returned, "PROTOBUF")));
    }

    private static Given AvroRecord(params string[] fields) =>
        new(JsonSerializer.Serialize(new { type = "record", name = "R", fields = fields.Select(name => new { name, type = "int" }) }));

    private async Task<int> RegisterAsync(string subject, Given schema)
    {
        var response = await RequestAsync($"POST subjects/{subject}/versions", schema);
        Assert.StartsWith("{", response, StringComparison.Ordinal);
        return (int)JsonNode.Parse(response)!["id"]!;
    }

    /// <returns>The body, or the code of the error.</returns>
    private async Task<string> RequestAsync(string line, object? body = null, Func<AccessOperation, string?, bool>? allows = null)
    {
        using var timeout = new CancellationTokenSource(ConnectHarness.TimeLimit);
        var parts = $"{line}?".Split(' ', '?');
        var request = new RegistryRequest(
            parts[0], parts[1].Split('/'), HttpUtility.ParseQueryString(parts[2]).Get, RegistryJson.Write(body));
        var response = await _registries[_requestCount++ % _registries.Length].AnswerAsync(
            request with { Allows = allows ?? request.Allows }, timeout.Token);
        Assert.True(response.Status < 500, response.Body);
        return response.Status == 200 ? response.Body : JsonNode.Parse(response.Body)!["error_code"]!.ToString();
    }

    public sealed class Cluster : IAsyncLifetime
    {
        internal BrokerNode Node { get; private set; } = null!;

        internal ConnectHarness Harness { get; private set; } = null!;

        public async Task InitializeAsync()
        {
            Node = await BrokerNode.StartAsync(new() { Set = ["broker.storage.retention-check-interval=1s"] });
            Harness = new ConnectHarness(Node.Bootstrap);
            await Harness.Client.Admin.CreateTopicAsync(new(SchemaRegistry.Topic));    // not compacted, as after auto-creation by a client
        }

        public async Task DisposeAsync()
        {
            await Harness.DisposeAsync();
            await Node.DisposeAsync();
        }
    }

    private sealed record Given(
        string Schema, string? SchemaType = null, SchemaReference[]? References = null, int? Id = null, int? Version = null);
}
