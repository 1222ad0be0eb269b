using System.Text.Json.Nodes;

namespace ActorBroker.WebConsole.Tests.Api;

/// <summary>The bytes are written by hand, by the specifications of Avro and Protobuf.</summary>
[Collection(ConsoleFixture.Name)]
public sealed class PayloadTests(ConsoleFixture fixture)
{
    private const string Order = """
        {"type": "record", "name": "Order", "fields": [
          {"name": "id", "type": "long"}, {"name": "note", "type": ["null", "string"]}, {"name": "price", "type": "double"},
          {"name": "state", "type": {"type": "enum", "name": "State", "symbols": ["OPEN", "PAID"]}},
          {"name": "sizes", "type": {"type": "array", "items": "int"}}, {"name": "tags", "type": {"type": "map", "values": "boolean"}}]}
        """;

    private const string Chain = """{"type": "record", "name": "Link", "fields": [{"name": "next", "type": "Link"}]}""";

    private const string Visit = """
        syntax = "proto3"; package shop;
        message Other { int32 n = 1; }
        message Visit { enum Kind { NEW = 0; BACK = 1; } string page = 1; sint64 change = 2; repeated int32 steps = 3; Kind kind = 4; Other other = 5; }
        """;

    [Theory]
    [InlineData(
        "AVRO", Order, "54 02 06746561 000000000000f83f 02 04 01 04 00 02 0261 01 00", "avro",
        """{"id":42,"note":"tea","price":1.5,"state":"PAID","sizes":[-1,2],"tags":{"a":true}}""")]
    [InlineData("AVRO", "\"string\"", "04 6869", "avro", "\"hi\"")]
    [InlineData(
        "PROTOBUF", Visit, "02 02 0a012f 1003 1a020102 2001 2a020807 1803 4809", "protobuf",
        """{"page":"/","change":-2,"steps":[1,2,3],"kind":"BACK","other":{"n":7},"9":9}""")]
    [InlineData("PROTOBUF", Visit, "00 08ffffffffffffffffff01", "protobuf", """{"n":-1}""")]
    [InlineData("JSON", """{"type": "object"}""", "7b2261223a317d", "json-schema", """{"a":1}""")]
    public async Task A_payload_is_shown_by_its_schema(string type, string schema, string hex, string format, string json)
    {
        var value = await ShowAsync(type, schema, hex);

        Assert.Equal((format, json), ($"{value["format"]}", $"{value["text"]}"));
    }

    [Theory]
    [InlineData("AVRO", "\"string\"", "feffffffffffffff7f", "bytes are declared")]
    [InlineData("AVRO", Order, "54 08", "choice 4 of 2")]
    [InlineData("AVRO", Chain, "", "nested more than")]
    [InlineData("PROTOBUF", Visit, "02 08", "the message index 4 selects nothing, because the schema declares 2 messages")]
    [InlineData("PROTOBUF", Visit, "00 0affffffff0f", "bytes are declared")]
    public async Task Malformed_payload_is_shown_as_bytes_with_the_reason(string type, string schema, string hex, string problem)
    {
        var value = await ShowAsync(type, schema, hex);

        Assert.Equal("bytes", $"{value["format"]}");
        Assert.Contains(problem, $"{value["problem"]}", StringComparison.Ordinal);
    }

    [Fact]
    public async Task Small_payload_that_decodes_to_unbounded_data_is_truncated()
    {
        var value = await ShowAsync("AVRO", """{"type": "array", "items": "null"}""", "feffffffffffffff7f");

        Assert.True((bool)value["isCut"]!);
        Assert.InRange($"{value["text"]}".Length, 1000, 300_000);
    }

    private async Task<JsonNode> ShowAsync(string schemaType, string schema, string hex)
    {
        var cluster = await fixture.UnsecuredAsync();
        if (!cluster.Nodes[0].Topics.ContainsKey("typed")) await cluster.CreateAsync("typed");
        using var registered = await cluster.Api.Http.PostAsJsonAsync(
            $"/subjects/typed-{schema.Length}/versions", new { schemaType, schema });
        var id = (int)(await registered.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonNode>())!["id"]!;

        var stored = await cluster.Api.SendAsync(
            "POST", "topics/typed/records", new { value = new { text = $"00 {id:x8} {hex}", isHex = true } });

        return (await cluster.Api.GetAsync($"topics/typed/partitions/0/records/{stored[0]["offset"]}"))["value"]!;
    }
}
