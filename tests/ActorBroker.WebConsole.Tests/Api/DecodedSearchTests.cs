using System.Net;
using System.Text;
using ActorBroker.WebConsole.Records;

namespace ActorBroker.WebConsole.Tests.Api;

[Collection(ConsoleFixture.Name)]
public sealed class DecodedSearchTests(ConsoleFixture fixture)
{
    private static readonly byte[] Order = Encoding.UTF8.GetBytes("""
        {"id":9007199254740993,"status":"placed","to":{"city" : "New York"},"lines":[{"price":9.50},{"price":20}],"a.b":true,"note":null}
        """);

    [Theory]
    [InlineData("status = placed", true)]
    [InlineData("status=Placed", false)]
    [InlineData("id == 9007199254740993", true)]
    [InlineData("id = 9007199254740992", false)]
    [InlineData("to.city = \"New York\" AND lines.price > 10", true)]
    [InlineData("to.city ~ york and lines.price > 100", false)]
    [InlineData("lines.price = 9.5", true)]
    [InlineData("\"a.b\" = true", true)]
    [InlineData("note = null and missing = null and status != null", true)]
    [InlineData("status > 5", false)]
    [InlineData("$key >= 17 and $value.status < q", true)]
    [InlineData("$key.id = 17", false)]
    [InlineData("lines.price = 2e1 and lines.price = 0.95e1 and lines.price > -100 and lines.price <= 9.500", true)]
    [InlineData("lines.price = 020", false)]
    [InlineData("lines.price < 9.4999999999999999999999999999999999 ", false)]
    [InlineData("lines.price > 19.9999999999999999999999999999999999", true)]
    [InlineData("$key = 17.0", false)]
    [InlineData("$key > 0.09 and $key < 100", true)]
    public void Field_filter_compares_decoded_values(string filter, bool matches) =>
        Assert.Equal(matches, new FieldFilter(filter).Matches("17"u8, Order));

    [Theory]
    [InlineData("status")]
    [InlineData("status >=")]
    [InlineData("a = 1 or b = 2")]
    [InlineData("a = 1 and ")]
    [InlineData("a. = 1")]
    public void Invalid_field_filter_is_refused(string filter) => Assert.Throws<HttpRefusal>(() => new FieldFilter(filter));

    [Theory]
    [InlineData("\"status\": \"placed\"", true)]
    [InlineData("\"to\": {   \"city\": \"new york\" }", true)]
    [InlineData("\"city\": \"NewYork\"", false)]
    [InlineData("\"note\": \"placed\"", false)]
    public void Text_copied_from_indented_JSON_is_found(string text, bool matches) =>
        Assert.Equal(matches, new TextFinder(text).IsIn(Order));

    [Fact]
    public void Matching_allocates_nothing()
    {
        var (text, fields) = (new TextFinder("\"city\": \"MÜNCHEN\""), new FieldFilter("city ~ münchen and id > 7"));
        var value = """{"id":12,"city":"M\u00fcnchen"}"""u8.ToArray();
        Assert.True(text.IsIn(value) && fields.Matches(null, value));

        var before = GC.GetAllocatedBytesForCurrentThread();
        var matches = 0;
        for (var i = 0; i < 10_000; i++) matches += text.IsIn(value) && fields.Matches(null, value) ? 1 : 0;

        Assert.Equal((10_000, 0), (matches, (GC.GetAllocatedBytesForCurrentThread() - before) / matches));
    }

    [Fact]
    public async Task Avro_records_are_shown_found_and_produced_with_their_logical_types()
    {
        const string Records = "topics/paid/partitions/3/records";
        var cluster = await fixture.UnsecuredAsync();
        var (api, schemaId) = (cluster.Api, await Payments.FillAsync(cluster, "paid"));
        var text = $"{(await api.GetAsync($"{Records}/0"))["value"]!["text"]}";
        Assert.StartsWith("""{"method":"CARD","amount":123.45,"at":"1970-01-01T00:00:01""", text, StringComparison.Ordinal);

        object[] queries =
        [
            new { text = "CARD" }, new { text = "\"amount\": 123.45" }, new { where = "amount > 3" },
            new { key = "1001", keyDecoder = "integer" }, new { key = "0x00000000000003e9" }, new { text = "0x03e9" },
        ];
        foreach (var query in queries) Assert.Equal([text], (await api.FindAllAsync("paid", query)).Values);

        var wrong = new { text = text.Replace("CARD", "GOLD", StringComparison.Ordinal), schemaId };
        var refused = await api.TryAsync("POST", "topics/paid/records", new { value = wrong, partition = 3 });
        await api.SendAsync("POST", "topics/paid/records", new { value = new { text, schemaId }, partition = 3 });

        Assert.Equal(HttpStatusCode.BadRequest, refused.Status);
        Assert.Contains("GOLD", refused.Text, StringComparison.Ordinal);
        Assert.Equal((string?)(await api.GetAsync($"{Records}/0/raw"))["value"], $"{(await api.GetAsync($"{Records}/2/raw"))["value"]}");
    }

    [Fact]
    public async Task A_record_that_names_its_schema_in_a_header_is_shown_and_found()
    {
        var cluster = await fixture.UnsecuredAsync();
        var schemaId = await Payments.FillAsync(cluster, "tagged");
        var guid = (Guid)System.Text.Json.Nodes.JsonNode.Parse(await cluster.Api.Http.GetStringAsync($"/schemas/ids/{schemaId}"))!["guid"]!;
        await cluster.SendAsync(new Client.ProducerRecord<byte[], byte[]>("tagged", null, Convert.FromHexString("02020700"))
        {
            Partition = 3,
            Headers = [new("__value_schema_id", [1, .. guid.ToByteArray(bigEndian: true)])],
        });

        var text = $"{(await cluster.Api.GetAsync("topics/tagged/partitions/3/records/2"))["value"]!["text"]}";

        Assert.StartsWith("""{"method":"CASH","amount":0.07,""", text, StringComparison.Ordinal);
        Assert.Equal([text], (await cluster.Api.FindAllAsync("tagged", new { where = "amount < 1" })).Values);
    }

    [Theory]
    [InlineData("Integer", "fffffffe", "-2")]
    [InlineData("Integer", "000001", null)]
    [InlineData("Float", "3ff8000000000000", "1.5")]
    [InlineData("Uuid", "00112233445566778899aabbccddeeff", "00112233-4455-6677-8899-aabbccddeeff")]
    public void Plain_decoders_are_big_endian(string decoder, string hex, string? text) =>
        Assert.Equal(text, PlainDecoders.Decode(Enum.Parse<DecoderChoice>(decoder), Convert.FromHexString(hex), 100)?.Text);
}
