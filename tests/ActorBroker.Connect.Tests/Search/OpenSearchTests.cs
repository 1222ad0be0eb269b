using ActorBroker.Client;
using ActorBroker.Connect.Search;
using static ActorBroker.Connect.Tests.Support.SinkDriver;

namespace ActorBroker.Connect.Tests.Search;

[Collection(nameof(SinkServers))]
[Trait(Tier.Name, Tier.Integration)]
public sealed class OpenSearchTests(SinkServers servers, SharedHarness shared) : IClassFixture<SharedHarness>
{
    private static readonly (string?, string?) Truncate = ("{}", """{"op":"t","source":{},"after":null}""");

    [SkippableFact]
    public async Task Reset_rewrites_every_document_including_unchanged_fields()
    {
        await (await StartAsync()).WriteAsync(History("ada@example.org"));

        await (await SinkAsync("second", "mask=email")).WriteAsync(History("***"));

        Assert.Equal(["1 2 ***", "2 3 ***"], (await servers.FindAsync("items")).Select(d => $"{d.Key} {d.Value["n"]} {d.Value["email"]}"));

        static (string?, string?)[] History(string email) =>
        [
            Change(2, """{"n":0}"""), Truncate, Row(1, null), Change(1, $$"""{"n":1,"email":"{{email}}"}"""),
            Change(1, """{"n":2,"_unchanged":["email"]}"""), Change(2, $$"""{"n":3,"email":"{{email}}"}"""),
        ];
    }

    [SkippableFact]
    public async Task Masking_a_field_that_cannot_hold_text_asks_for_a_new_index()
    {
        await (await StartAsync()).WriteAsync(Typed(1, "boolean", "true"));

        Assert.Contains("new index", await (await SinkAsync("second", "mask=v")).FailureAsync(Row(1, """{"v":"***"}""")));
    }

    [SkippableFact]
    public async Task Deleted_or_recreated_index_stops_the_sink()
    {
        var sink = await StartAsync();
        await sink.WriteAsync(Row(1, "{}"));
        var mapping = (await servers.SearchAsync(HttpMethod.Get, "items/_mapping"))["items"]!.ToJsonString();

        await servers.SearchAsync(HttpMethod.Delete, "items");
        Assert.Contains("deleted or replaced", await sink.FailureAsync(Row(2, "{}")));
        await servers.SearchAsync(HttpMethod.Put, "items", mapping);
        Assert.Contains("deleted or replaced", await sink.FailureAsync(Row(2, "{}")));
    }

    [SkippableFact]
    [Trait(Tier.Name, Tier.Gate)]
    public async Task First_value_does_not_narrow_a_field()
    {
        var sink = await StartAsync();

        await sink.WriteAsync(Change(1, """{"weight":2,"note":"2026-01-02","spec":{"size":42}}"""), Row(4, """{"box":{"size":1}}"""));
        await sink.WriteAsync(
            Change(2, """{"weight":0.75,"note":"ring twice","spec":{"size":"XL"}}"""), Change(3, """{"spec":{"size":{"eu":4}}}"""),
            Change(6, """{"spec":7}"""), Row(5, """{"box":{"size":"XL"},"a.b":[1,0.5]}"""));

        Assert.Equal(["2"], (await servers.FindAsync("items", "weight:{0 TO 1} AND note:ring AND spec.size:XL")).Keys);
        Assert.Equal(["5"], (await servers.FindAsync("items", "box.size.keyword:XL AND a.b:{0 TO 1}")).Keys);
    }

    [SkippableFact]
    public async Task Json_column_takes_any_structure_and_rejects_only_a_term_above_the_servers_limit()
    {
        string[] documents =
            ["{}", "[]", """[1,{"a":2}]""", """{"":1,"a..b":null,"c":[[],{}]}""", $$"""{"a":"{{new string('x', 40_000)}}"}"""];

        var rejected = await (await StartAsync()).RejectedAsync([.. documents.Select((json, id) => Change(id, $$"""{"v":{{json}}}"""))]);

        Assert.Contains("immense term", Assert.Single(rejected));
        Assert.Equal(["0", "1", "2", "3"], (await servers.FindAsync("items")).Keys);
    }

    [SkippableFact]
    public async Task Type_that_the_mapping_cannot_hold_stops_the_sink()
    {
        var sink = await StartAsync();
        await sink.WriteAsync(Typed(1, "int32", "1"), Typed(2, "int64", "9007199254740993"));

        Assert.Contains("field v", await sink.FailureAsync(Typed(3, "double", "0.75")));
        Assert.Equal(["2"], (await servers.FindAsync("items", "v:>9007199254740992")).Keys);
    }

    [SkippableTheory]
    [InlineData("items", """{"settings":{"default_pipeline":"absent"}}""", "pipeline")]
    [InlineData("items-1", """{"aliases":{"items":{"is_write_index":false}}}""", "write index")]
    [InlineData("items", """{"mappings":{"_routing":{"required":true}}}""", "routing")]
    [InlineData("items", """{"mappings":{"dynamic":"strict"}}""", "strict")]
    [InlineData("items", """{"mappings":{"properties":{"weight":{"type":"long"}}}}""", "field weight")]
    public async Task Fault_of_the_index_keeps_the_records(string index, string definition, string expected)
    {
        var sink = await StartAsync();
        await servers.SearchAsync(HttpMethod.Put, index, definition);

        Assert.Contains(expected, await sink.FailureAsync(Change(1, """{"weight":0.75}""")));
    }

    [SkippableFact]
    public async Task Reserved_fields_are_renamed_and_only_bad_records_are_rejected()
    {
        var sink = await StartAsync();
        var wide = $"{{{string.Join(',', Enumerable.Range(0, 1100).Select(n => $"\"c{n}\":true"))}}}";

        var rejected = await sink.RejectedAsync(
            Row(1, """{"_id":"a","actorbroker":"b","s":"c"}"""), Row(2, """{"":1}"""), Row(3, wide), Row(4, """{"s":{"t":1}}"""));

        Assert.Equal(3, rejected.Count());
        Assert.Equal(["1"], (await servers.FindAsync("items", "_id_:a AND actorbroker_:b")).Keys);
    }

    private async Task<SinkDriver> StartAsync()
    {
        await servers.SearchAsync(HttpMethod.Delete, "items*");
        await shared.Harness.Client.Admin.EnsureTopicAsync(new NewTopic("items", 1));
        return await SinkAsync("first");
    }

    private async Task<SinkDriver> SinkAsync(string offsetsId, params string[] settings)
    {
        // Lineage is the ID of the connector's stored offsets, which changes when they are reset.
        var context = shared.Harness.Context("search", [$"to={await servers.SearchAsync()}", .. settings]) with { Lineage = offsetsId };
        return new(() => new SearchSink(context));
    }
}
