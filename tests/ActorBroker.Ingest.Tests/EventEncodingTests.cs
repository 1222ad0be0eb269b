using System.Text;
using System.Text.Json.Nodes;
using ActorBroker.Ingest.Tracking;

namespace ActorBroker.Ingest.Tests;

public sealed class EventEncodingTests : IDisposable
{
    private static readonly EventOrigin Origin = new("shop", null, new DateTime(2027, 1, 5, 12, 0, 0, DateTimeKind.Utc));
    private readonly RequestMemory _memory = new(new MemoryBudget(64 * ByteSizes.MiB));

    public void Dispose() => _memory.Dispose();

    [Fact]
    public void An_event_keeps_the_fixed_members_and_no_others()
    {
        var records = Encode("track", """
            {"event":"Ordered", "userId":42, "anonymousId":"a", "messageId":"m", "column":1, "writeKey":"other", "ip":"1.2.3.4",
             "properties":{"n":12345678901234567890.5,
               "list":[1,{"a":null}]}, "traits":[], "context":null, "name":""}
            """);

        var (key, value) = Assert.Single(records.All());
        Assert.Equal("42", Encoding.UTF8.GetString(key.Span));
        Assert.Equal(
            """{"type":"track","event":"Ordered","userId":"42","anonymousId":"a","messageId":"m","timestamp":"2027-01-05T12:00:00.000Z","""
            + """
                "receivedAt":"2027-01-05T12:00:00.000Z","properties":{"n":12345678901234567890.5,    "list":[1,{"a":null}]},"writeKey":"shop"}
                """,
            Encoding.UTF8.GetString(value.Span));
    }

    [Theory]
    [InlineData("""{"userId":"J\u00fcrgen \"j\"","anonymousId":"a"}""", "J\u00fcrgen \"j\"")]
    [InlineData("""{"userId":null,"anonymousId":"a"}""", "a")]
    [InlineData("""{"userId":"","anonymousId":"a"}""", "a")]
    [InlineData("{}", "")]
    public void The_key_is_the_user_or_else_the_visitor(string body, string key) =>
        Assert.Equal(key, Encoding.UTF8.GetString(Assert.Single(Encode("page", body).All()).Key.Span));

    [Theory]
    [InlineData("""{"timestamp":"2031-01-01T00:00:00Z","sentAt":"2031-01-01T00:00:02.5Z"}""", "2027-01-05T11:59:57.500Z")]
    [InlineData("""{"originalTimestamp":"2031-01-01T01:00:00+01:00","sentAt":"2031-01-01T00:01:00"}""", "2027-01-05T11:59:00.000Z")]
    [InlineData("""{"timestamp":1799164800000,"sentAt":1799164803}""", "2027-01-05T11:59:57.000Z")]
    [InlineData("""{"timestamp":"2026-01-05T10:00:00+0200"}""", "2026-01-05T08:00:00.000Z")]
    [InlineData("""{"timestamp":"2026-01-05 10:00:00","sentAt":"0001-01-01T00:00:00Z"}""", "2026-01-05T10:00:00.000Z")]
    [InlineData("""{"timestamp":"2030-01-01T00:00:00Z","sentAt":"2029-01-01T00:00:00Z"}""", "2027-01-05T12:00:00.000Z")]
    [InlineData("""{"timestamp":"2027-01-05T12:01:01Z","sentAt":"2027-01-05T12:01:02Z"}""", "2027-01-05T11:59:59.000Z")]
    [InlineData("""{"timestamp":"1971-01-01T00:00:00Z","sentAt":"9999-01-01T00:00:00Z"}""", "0001-01-01T00:00:00.000Z")]
    public void The_time_is_corrected_for_a_clock_that_is_ahead(string body, string corrected) =>
        Assert.Equal(corrected, (string?)Single(Encode("page", body))["timestamp"]);

    [Theory]
    [InlineData("2027-01-05T12:00:00.000Z", "2027-01-05T12:00:00.000Z")]
    [InlineData("2027-01-05T11:59:59.000Z", "2027-01-05T11:59:59.217Z")]
    [InlineData("2001-01-01T00:00:00.000Z", "2001-01-01T00:00:01.000Z")]
    public void The_callers_time_precedes_the_time_that_its_SDK_adds(string called, string sent)
    {
        var body = $$"""{"timestamp":"2024-03-01T10:00:00Z","originalTimestamp":"{{called}}","sentAt":"{{sent}}"}""";

        var stored = Single(Encode("page", body));

        Assert.Equal(("2024-03-01T10:00:00.000Z", called), ((string?)stored["timestamp"], (string?)stored["originalTimestamp"]));
    }

    [Theory]
    [InlineData("2027-01-05T11:59:58.830Z", "2027-01-05T11:59:59.217Z")]
    [InlineData("2024-03-01T10:00:00.000Z", "2027-01-05T11:59:25.000Z")]
    [InlineData("2027-01-05T12:00:01.000Z", "2027-01-05T12:00:02.000Z")]
    [InlineData("2030-01-01T00:00:00.000Z", "2027-01-05T11:59:59.000Z")]
    public void The_travel_time_of_a_request_does_not_move_its_events(string time, string sent) =>
        Assert.Equal(time, (string?)Single(Encode("page", $$"""{"timestamp":"{{time}}","sentAt":"{{sent}}"}"""))["timestamp"]);

    [Theory]
    [InlineData("""{"batch":[{"type":"page","timestamp":"2024-03-01T10:00:00Z"}],"sentAt":"2024-03-01T10:00:02Z"}""")]
    [InlineData("""{"batch":[{"type":"page","timestamp":"2024-03-01T10:00:00Z","sentAt":"2024-03-01T10:00:02Z"}]}""")]
    [InlineData("""{"batch":[{"type":"page","originalTimestamp":"2024-03-01T10:00:00Z"}],"sentAt":"2027-01-05T11:00:00Z"}""")]
    public void An_import_or_a_batch_that_waited_on_a_device_keeps_its_times(string batch) =>
        Assert.Equal("2024-03-01T10:00:00.000Z", (string?)Single(Encode(null, batch))["timestamp"]);

    [Theory]
    [InlineData("'2024-03-01 10:00:00 UTC'", "2024-03-01T10:00:00.000Z")]
    [InlineData("'2024-03-01 11:00:00.5 +0100'", "2024-03-01T10:00:00.500Z")]
    [InlineData("'2024-03-01 10:00:00 +0000 UTC'", "2024-03-01T10:00:00.000Z")]
    [InlineData("'Fri, 01 Mar 2024 10:00:00 GMT'", "2024-03-01T10:00:00.000Z")]
    [InlineData("'1709287200'", "2024-03-01T10:00:00.000Z")]
    [InlineData("'1709287200123'", "2024-03-01T10:00:00.123Z")]
    [InlineData("1709287200.001", "2024-03-01T10:00:00.001Z")]
    [InlineData("1709287200123456", "2024-03-01T10:00:00.123456Z")]
    [InlineData("1709287200123456000", "2024-03-01T10:00:00.123456Z")]
    [InlineData("'2020-02-02T02:02:02.123456Z'", "2020-02-02T02:02:02.123456Z")]
    [InlineData("'1969-07-20T20:17:40Z'", "1969-07-20T20:17:40.000Z")]
    [InlineData("-14182940", "1969-07-20T20:17:40.000Z")]
    public void A_time_arrives_unchanged(string json, string stored) => Assert.Equal(stored, TimestampOf(json));

    [Theory]
    [InlineData("null")]
    [InlineData("0")]
    [InlineData("-62135596800")]
    [InlineData("'1970-01-01T00:00:00Z'")]
    [InlineData("'0001-01-01T00:00:00+01:00'")]
    public void The_zero_time_of_a_language_means_the_time_of_arrival(string json) =>
        Assert.Equal("2027-01-05T12:00:00.000Z", TimestampOf(json));

    [Fact]
    public void A_batch_gives_its_events_its_time_and_context()
    {
        var events = Encode(null, """
            {"batch":[{"type":"page","timestamp":2e9,"sentAt":2e9,"context":{"app":"own"}},{"type":"page","context":{ }},{"type":"page"}],
             "sentAt":2000000002,"context":{"app":"shared","os":{"name":"x"}}}
            """).All().Select(record => JsonNode.Parse(record.Value.Span)!).ToArray();

        Assert.Equal("2027-01-05T11:59:58.000Z", (string?)events[0]["timestamp"]);
        Assert.Equal(
            ["""{"app":"own","os":{"name":"x"}}""", """{"app":"shared","os":{"name":"x"}}""", """{"app":"shared","os":{"name":"x"}}"""],
            events.Select(each => each["context"]!.ToJsonString()));
        Assert.Equal(3, events.Select(each => (string)each["messageId"]!).Distinct().Count());
    }

    public static TheoryData<string, string> InvalidEvents => new()
    {
        { "7", "not a JSON object" },
        { "[{}]", "not a JSON object" },
        { """{"type":"click"}""", "its type is none of track, page" },
        { """{"type":"track"}""", "needs its name" },
        { """{"type":"page","userId":{"id":1}}""", "its userId must be a string or a number" },
        { """{"type":"page","properties":"text"}""", "its properties must be an object" },
        { """{"type":"page","timestamp":"yesterday","sentAt":{}}""", "its timestamp must be a time such as" },
        { """{"type":"page","timestamp":1e999}""", "its timestamp must be a time" },
        { """{"type":"page","timestamp":"03/01/2024"}""", "its timestamp must be a time" },
        { """{"type":"page","timestamp":"20240301"}""", "its timestamp must be a time" },
        { """{"type":"page","timestamp":"2024-03-01 10:00:00 CST"}""", "its timestamp must be a time" },
        { """{"type":"page","originalTimestamp":{"seconds":1}}""", "its originalTimestamp must be a time" },
        { Bodies.Event(70_000), "the limit is 65536" },
        { $$$"""{"type":"page","traits":{"a":{{{new string('[', 5000)}}}{{{new string(']', 5000)}}}}}""", "nested 5001 levels deep" },
    };

    [Theory]
    [MemberData(nameof(InvalidEvents), DisableDiscoveryEnumeration = true)]
    public void An_invalid_event_does_not_cost_its_batch(string invalid, string reason)
    {
        var records = Encode(null, Bodies.Batch(Bodies.Event(1), invalid, Bodies.Event(32 * 1024)));

        Assert.Equal((2, 1), (records.Count, records.Rejected));
        Assert.Contains(reason, records.FirstReason, StringComparison.Ordinal);
        Assert.Equal(invalid[..Math.Min(invalid.Length, 4096)], Encoding.UTF8.GetString(Assert.Single(records.Samples).Start));
    }

    [Fact]
    public void Broken_text_is_mended_so_that_readers_can_parse_it()
    {
        byte[] body = [0xef, 0xbb, 0xbf, .. """{"name":"\ud83d \ud83d\ude00 \ude00 \\ud83d """u8, .. "\"}\r\n"u8];

        Assert.Equal("\ufffd \U0001f600 \ufffd \\ud83d ", (string?)Single(Encode("page", body))["name"]);
    }

    [Theory]
    [InlineData("""{"type":"page","userId":"Jürgen\t"}""")]
    [InlineData("""{"type":"page","properties":{"ü":1}}""")]
    [InlineData("""{"type":"page","timestamp":"1. März"}""")]
    public void An_event_that_is_not_in_UTF8_is_rejected(string invalid)
    {
        var records = Encode(null, Encoding.Latin1.GetBytes($$"""{"batch":[{{invalid}},{"type":"page"}],"sentAt":"ä","writeKey":"ä"}"""));

        Assert.Equal((1, 1), (records.Count, records.Rejected));
        Assert.Contains("not valid UTF-8", records.FirstReason, StringComparison.Ordinal);
    }

    [Fact]
    public void A_batch_whose_context_is_not_in_UTF8_is_refused()
    {
        var body = Encoding.Latin1.GetBytes("""{"batch":[{"type":"page"}],"context":{"city":"Köln"}}""");

        Assert.Contains("not valid UTF-8", Assert.Throws<HttpRefusal>(() => Encode(null, body)).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", "empty")]
    [InlineData("[object Object]", "JSON.stringify")]
    [InlineData("""{"batch":[{}""", "not valid JSON")]
    [InlineData("""{"batch":[]} {}""", "not valid JSON at byte 13")]
    [InlineData("[]", "one JSON object")]
    [InlineData("""{"type":"page"}""", "no array named batch")]
    public void A_malformed_body_is_refused_with_its_cause(string body, string cause)
    {
        var refusal = Assert.Throws<HttpRefusal>(() => Encode(null, body));

        Assert.Equal(400, refusal.Status);
        Assert.Contains(cause, refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Events_allocate_nothing()
    {
        const string Event =
            """{"type":"track","event":"e","userId":"u","messageId":"m","timestamp":"2027-01-01T00:00:00Z","context":{}}""";
        var (one, many) = (Bodies.Batch(Event), Bodies.Batch(Enumerable.Repeat(Event, 1000)));
        AllocatedBy(many);

        Assert.InRange(AllocatedBy(many) - AllocatedBy(one), 0, 1000);

        static long AllocatedBy(string batch)
        {
            using var memory = new RequestMemory(new MemoryBudget(64 * ByteSizes.MiB));
            var body = Encoding.UTF8.GetBytes(batch);
            var before = GC.GetAllocatedBytesForCurrentThread();
            new EventRequest(body, null).Encode(new RecordSet(memory), Origin, Guid.NewGuid);
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }

    private static JsonNode Single(RecordSet records) => JsonNode.Parse(Assert.Single(records.All()).Value.Span)!;

    private string? TimestampOf(string json) =>
        (string?)Single(Encode("page", $$"""{"timestamp":{{json.Replace('\'', '"')}}}"""))["timestamp"];

    private RecordSet Encode(string? type, string body) => Encode(type, Encoding.UTF8.GetBytes(body));

    private RecordSet Encode(string? type, byte[] body)
    {
        var records = new RecordSet(_memory);
        new EventRequest(body, type).Encode(records, Origin, Guid.NewGuid);
        return records;
    }
}
