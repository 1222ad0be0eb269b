using System.Text;
using ActorBroker.Ingest.Otlp;
using ActorBroker.Ingest.Otlp.Messages;
using Google.Protobuf;

namespace ActorBroker.Ingest.Tests;

/// <summary>The records of hand-written JSON. <c>OtlpExporterTests</c> checks the field numbers of Protobuf with real exporters.</summary>
public sealed class OtlpEncodingTests : IDisposable
{
    private const string Trace = "5b8efff798038103d269b633813fc60c", Span = "eee19b7ec3c1b174";
    private const string ValidSpan = $$"""{"traceId":"{{Trace}}","spanId":"{{Span}}"}""";

    private readonly RequestMemory _memory = new(new MemoryBudget(64 * ByteSizes.MiB));

    public void Dispose() => _memory.Dispose();

    [Fact]
    public void A_log_entry_keeps_every_kind_of_value()
    {
        var records = Encode(OtlpSignal.Logs, $$$$"""
            {"resourceLogs":[{"scopeLogs":[{"logRecords":[
                {"timeUnixNano":"1544712660300001999","severityNumber":14,"severityText":"Warning",
                 "traceId":"{{{{Trace.ToUpperInvariant()}}}}",
                 "spanId":"","unknown":[{}],"eventName":null,"body":{"kvlistValue":{"values":[{"key":"a","value":{"boolValue":true}}]}},
                 "attributes":[{"key":"long","value":{"intValue":"-9223372036854775808"}},{"key":"nan","value":{"doubleValue":"NaN"}},
                   {"key":"bytes","value":{"bytesValue":"AP8="}},{"key":"\u00e4\"","value":{"arrayValue":{"values":[{"intValue":1e300},{}]}}}]},
                {"body":{"stringValue":"no time"}}],
              "scope":{"name":"library","version":"1.0"}}],
              "resource":{"attributes":[{"key":"service.name","value":{"stringValue":"shop"}}]}}]}
            """);

        var rows = RowsOf(OtlpSignal.Logs, records);
        rows[0].Has(
            "time=2018-12-13 14:51:00.300001", "service=shop", "severity=WARN", "severity_text=Warning", $"trace_id={Trace}", "span_id=",
            """body={"a":true}""", """attributes={"long":-9223372036854775808,"nan":"NaN","bytes":"AP8=","ä\"":[1E+300,null]}""",
            "scope=library", "scope_version=1.0", """resource={"service.name":"shop"}""");
        rows[1].Has("time=2027-01-05 12:00:00", "body=no time", "severity=", "attributes={}");
        Assert.All(records.All(), record => Assert.True(record.Key.IsEmpty));
    }

    [Fact]
    public void A_span_has_its_duration_events_and_links_and_the_key_of_its_trace()
    {
        var records = Encode(OtlpSignal.Spans, Spans($$$"""
            {"traceId":"{{{Trace}}}","spanId":"{{{Span}}}","parentSpanId":"0000000000000001","name":"GET /","kind":2,
             "startTimeUnixNano":1000000000,"endTimeUnixNano":1002500000,"status":{"code":2,"message":"failed"},
             "events":[{"timeUnixNano":"1001000000","name":"exception"}],"links":[{{{ValidSpan}}}]}
            """));

        Assert.Single(RowsOf(OtlpSignal.Spans, records)).Has(
            "name=GET /", "kind=server", "duration_ms=2.5", "status=error", "status_message=failed", "parent_span_id=0000000000000001",
            """events=[{"time":"1970-01-01T00:00:01.001Z","name":"exception","attributes":{}}]""",
            $$$"""links=[{"trace_id":"{{{Trace}}}","span_id":"{{{Span}}}","attributes":{}}]""");
        Assert.Equal(Trace, Encoding.UTF8.GetString(Assert.Single(records.All()).Key.Span));
    }

    [Fact]
    public void All_five_kinds_of_metrics_are_kept_and_a_series_has_one_key()
    {
        var records = Encode(OtlpSignal.Metrics, """
            {"resourceMetrics":[{"scopeMetrics":[{"metrics":[
              {"name":"g","unit":"By","gauge":{"dataPoints":[{"asDouble":0,"timeUnixNano":1000},{"asDouble":"-Infinity"},
                {"attributes":[{"key":"k","value":{"intValue":1}}],"flags":1}]}},
              {"name":"s","sum":{"aggregationTemporality":2,"isMonotonic":true,"dataPoints":[{"asInt":"9007199254740993",
                "startTimeUnixNano":"1000000000","exemplars":[{"asInt":3,"spanId":"eee19b7ec3c1b174"}]}]}},
              {"name":"h","histogram":{"aggregationTemporality":1,"dataPoints":[{"count":"3","sum":7,"min":0,"bucketCounts":["1",2],
                "explicitBounds":[5]}]}},
              {"name":"e","exponentialHistogram":{"dataPoints":[{"count":4,"scale":-2,"zeroCount":1,"positive":{"offset":-1,
                "bucketCounts":[1,2]},"negative":{}}]}},
              {"name":"q","summary":{"dataPoints":[{"count":2,"sum":3,"quantileValues":[{"quantile":0.5,"value":1}]}]}},
              {"name":"empty"}]}]}]}
            """);

        var rows = RowsOf(OtlpSignal.Metrics, records);
        rows[0].Has("name=g", "kind=gauge", "unit=By", "value=0", "int_value=", "temporality=", "count=");
        rows[1].Has("value=-Infinity");
        rows[2].Has("value=", "flags=1");
        rows[3].Has(
            "kind=sum", "temporality=cumulative", "is_monotonic=True", "int_value=9007199254740993", "start_time=1970-01-01 00:00:01",
            """exemplars=[{"time":"1970-01-01T00:00:00Z","value":3,"span_id":"eee19b7ec3c1b174","attributes":{}}]""");
        rows[4].Has("kind=histogram", "temporality=delta", "count=3", "sum=7", "min=0", "max=", "bucket_bounds=[5]", "bucket_counts=[1,2]");
        rows[5].Has(
            "kind=exponential_histogram", "scale=-2", "zero_count=1", "positive_offset=-1", "positive_counts=[1,2]", "negative_counts=");
        rows[6].Has("kind=summary", "count=2", "sum=3", """quantiles=[{"quantile":0.5,"value":1}]""");
        string[] keys = [.. records.All().Select(record => Encoding.UTF8.GetString(record.Key.Span))];
        Assert.Equal((7, 6, keys[0]), (keys.Length, keys.Distinct().Count(), keys[1]));
    }

    [Fact]
    public void An_enumeration_may_be_sent_by_its_name()
    {
        var span = Spans($$$"""{{{ValidSpan[..^1]}}},"kind":"SPAN_KIND_CONSUMER","status":{"code":"STATUS_CODE_ERROR"}}""");
        var logs = Logs("""{"severityNumber":"SEVERITY_NUMBER_WARN"},{"severityNumber":"SEVERITY_NUMBER_FATAL4"},{"severityNumber":"9"}""");
        var sum = Metrics("""{"sum":{"aggregationTemporality":"AGGREGATION_TEMPORALITY_DELTA","dataPoints":[{}]}}""");

        Assert.Single(RowsOf(OtlpSignal.Spans, span)).Has("kind=consumer", "status=error");
        Assert.Equal(["13", "24", "9"], RowsOf(OtlpSignal.Logs, logs).Select(row => row["severity_number"]));
        Assert.Single(RowsOf(OtlpSignal.Metrics, sum)).Has("temporality=delta");
    }

    [Fact]
    public void Gos_zero_time_is_no_time()
    {
        const string Zero = "11651379494838206464";
        var logs = RowsOf(OtlpSignal.Logs, Logs($$"""
            {"timeUnixNano":{{Zero}},"observedTimeUnixNano":1000000000},{"timeUnixNano":{{Zero}},"observedTimeUnixNano":{{Zero}}}
            """));
        var span = Spans($$"""{{ValidSpan[..^1]}},"startTimeUnixNano":1000000000,"endTimeUnixNano":{{Zero}}}""");
        var point = Metrics($$$"""{"gauge":{"dataPoints":[{"timeUnixNano":{{{Zero}}},"startTimeUnixNano":{{{Zero}}} }]}}""");

        logs[0].Has("time=1970-01-01 00:00:01");
        logs[1].Has("time=2027-01-05 12:00:00", "observed_time=");
        Assert.Single(RowsOf(OtlpSignal.Spans, span)).Has("duration_ms=0");
        Assert.Single(RowsOf(OtlpSignal.Metrics, point)).Has("time=2027-01-05 12:00:00", "start_time=");
    }

    [Fact]
    public void A_span_keeps_its_end_without_a_start_or_before_it()
    {
        var rows = RowsOf(OtlpSignal.Spans, Spans(
            $$"""{{ValidSpan[..^1]}},"endTimeUnixNano":1000000000}""",
            $$"""{{ValidSpan[..^1]}},"startTimeUnixNano":1002500000,"endTimeUnixNano":1000000000}"""));

        rows[0].Has("time=1970-01-01 00:00:01", "duration_ms=0");
        rows[1].Has("duration_ms=-2.5");
    }

    [Theory]
    [InlineData("""{"name":"old","intSum":{"dataPoints":[{"value":1}]}}""", "it has intSum instead of gauge, sum")]
    [InlineData("""{"sum":{"aggregationTemporality":"sometimes","dataPoints":[{}]}}""", "its aggregationTemporality must be")]
    public void An_invalid_metric_is_reported_and_does_not_cost_its_request(string invalid, string reason)
    {
        var records = Encode(OtlpSignal.Metrics, Metrics($$$"""
            {{{invalid}}},{"name":"empty","metadata":[{"key":"a"}]},{"later":{"a":1},"gauge":{"dataPoints":[{}]}}
            """));

        Assert.Equal((1, 1), (records.Count, records.Rejected));
        Assert.Contains(reason, records.FirstReason, StringComparison.Ordinal);
    }

    [Fact]
    public void Items_in_a_retired_field_of_Protobuf_are_not_acknowledged()
    {
        var retiredScopes = Field(1, Field(1000, Field(2, [])));
        var retiredKind = Field(1, Field(2, Field(2, Field(6, Field(1, [])))));

        Assert.Equal(400, Assert.Throws<HttpRefusal>(() => Encode(OtlpSignal.Spans, retiredScopes, isJson: false)).Status);
        Assert.Equal(1, Encode(OtlpSignal.Metrics, retiredKind, isJson: false).Rejected);

        static byte[] Field(int number, byte[] content)
        {
            var bytes = new MemoryStream();
            using (var output = new CodedOutputStream(bytes))
            {
                output.WriteTag(number, WireFormat.WireType.LengthDelimited);
                output.WriteBytes(ByteString.CopyFrom(content));
            }

            return bytes.ToArray();
        }
    }

    [Fact]
    public void An_export_without_items_or_with_further_members_is_accepted()
    {
        var records = Encode(OtlpSignal.Spans, $$$"""
            {"resourceSpans":[{"schemaUrl":"a","resource":{"entityRefs":[{}]}},{"scopeSpans":[{"schemaUrl":"a","later":[]}]},
              {"later":[{}],"scopeSpans":[{"spans":[{{{ValidSpan}}}],"later":[{}]}]}]}
            """);

        Assert.Equal((1, 0), (records.Count, records.Rejected));
    }

    public static TheoryData<string, string> InvalidSpans => new()
    {
        { "{}", "needs a trace ID of 16 bytes" },
        { "[1,[2]]", "must be an object" },
        { """{"traceId":"W47/95gDgQPSabYzgT/GDA==","events":[{"name":"later"}]}""", "its traceId must be hexadecimal" },
        { """{"kind":"STATUS_CODE_OK"}""", "its kind must be a whole number" },
        { """{"events":[{"attributes":{"a":{"b":1}}}],"name":"x"}""", "its attributes must be an array" },
        { WithValue(Nested(32)), "nested more than 32 levels" },
        { WithValue(Nested(2000)), "nested more than 32 levels" },
        { WithValue($$"""{"stringValue":"{{new string('x', 1_000_000)}}"}"""), "the limit is 1000000" },
    };

    [Theory]
    [MemberData(nameof(InvalidSpans), DisableDiscoveryEnumeration = true)]
    public void An_invalid_item_does_not_cost_its_request(string invalid, string reason)
    {
        var records = Encode(OtlpSignal.Spans, Spans(ValidSpan, invalid, WithValue(Nested(31))));

        Assert.Equal((2, 1), (RowsOf(OtlpSignal.Spans, records).Length, records.Rejected));
        Assert.Contains(reason, records.FirstReason, StringComparison.Ordinal);
    }

    [Fact]
    public void A_damaged_item_in_Protobuf_does_not_cost_its_request()
    {
        var body = Bodies.Logs("first", "second", "third");
        body[body.AsSpan().IndexOf("second"u8) - 1] = 100;    // the string's length

        var records = Encode(OtlpSignal.Logs, body, isJson: false);

        Assert.Equal(["first", "third"], RowsOf(OtlpSignal.Logs, records).Select(row => row["body"]));
        Assert.Equal(1, records.Rejected);
    }

    [Fact]
    public void A_length_that_overflows_is_a_damaged_item()
    {
        var body = Bodies.Logs("second");
        ((byte[])[0x2a, 0xff, 0xff, 0xff, 0xff, 0x07]).CopyTo(body, body.AsSpan().IndexOf("second"u8) - 2);

        Assert.Equal(1, Encode(OtlpSignal.Logs, body, isJson: false).Rejected);
    }

    [Theory]
    [InlineData(Bodies.JsonLog, true, "it has no resourceSpans")]
    [InlineData("""{"resourceSpans":[{"resource":{},"instrumentationLibrarySpans":[{}]}]}""", true, "Spans instead of scopeSpans")]
    [InlineData("""{"resourceSpans":[{"scopeSpans":[{"logRecords":[{}],"spans":[]}]}]}""", true, "logRecords instead of spans")]
    [InlineData("""{"resourceSpans":[""", true, "not valid JSON")]
    [InlineData("", true, "not valid JSON")]
    [InlineData("""{"resourceSpans":[]}""", false, "Content-Type: application/json")]
    public void Another_kind_of_body_is_refused_and_not_acknowledged(string body, bool isJson, string cause)
    {
        var refusal = Assert.Throws<HttpRefusal>(() => Encode(OtlpSignal.Spans, Encoding.UTF8.GetBytes(body), isJson));

        Assert.Equal(400, refusal.Status);
        Assert.Contains(cause, refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(100_000)]
    [InlineData(999_970)]
    public void A_large_resource_is_not_multiplied_beyond_the_requests_memory(int resourceBytes)
    {
        var value = new AnyValue { StringValue = new string('x', resourceBytes) };
        var body = Bodies.Logs(new Resource { Attributes = { new KeyValue { Value = value } } }, Enumerable.Repeat("some text", 9000));

        Assert.Equal(413, Assert.Throws<HttpRefusal>(() => Encode(OtlpSignal.Logs, body, isJson: false)).Status);
    }

    [Fact]
    public void A_request_cannot_have_any_number_of_invalid_items()
    {
        var scope = new ScopeSpans { Spans = { Enumerable.Repeat(new TraceSpan(), RecordSet.RejectedMax + 1) } };
        var body = new SpansRequest { ResourceSpans = { new ResourceSpans { ScopeSpans = { scope } } } }.ToByteArray();

        Assert.Equal(400, Assert.Throws<HttpRefusal>(() => Encode(OtlpSignal.Spans, body, isJson: false)).Status);
    }

    private static string Spans(params string[] spans) =>
        $$"""{"resourceSpans":[{"scopeSpans":[{"spans":[{{string.Join(',', spans)}}]}]}]}""";

    private static string Logs(string entries) => $$"""{"resourceLogs":[{"scopeLogs":[{"logRecords":[{{entries}}]}]}]}""";

    private static string Metrics(string metrics) => $$"""{"resourceMetrics":[{"scopeMetrics":[{"metrics":[{{metrics}}]}]}]}""";

    private static string WithValue(string value) => $$"""{{ValidSpan[..^1]}},"attributes":[{"key":"a","value":{{value}} }]}""";

    [Fact]
    public void A_JSON_item_that_is_not_in_UTF8_is_rejected()
    {
        const string Json = """{"resourceLogs":[{"scopeLogs":[{"logRecords":[{"body":{"stringValue":"Köln"}},{"eventName":"e"}]}]}]}""";

        var records = Encode(OtlpSignal.Logs, Encoding.Latin1.GetBytes(Json), isJson: true);

        Assert.Equal((1, 1, "its stringValue must be valid UTF-8"), (records.Count, records.Rejected, records.FirstReason));
    }

    private static string Nested(int levels) =>
        string.Concat(Enumerable.Repeat("""{"kvlistValue":{"values":[{"value":""", levels)) + "{}"
        + string.Concat(Enumerable.Repeat("}]}}", levels));

    private static Dictionary<string, string>[] RowsOf(OtlpSignal signal, RecordSet records) =>
        AvroRows.Of(signal.Schema.Text, records.All().Select(record => record.Value));

    private Dictionary<string, string>[] RowsOf(OtlpSignal signal, string json) => RowsOf(signal, Encode(signal, json));

    private RecordSet Encode(OtlpSignal signal, string json) => Encode(signal, Encoding.UTF8.GetBytes(json), isJson: true);

    private RecordSet Encode(OtlpSignal signal, byte[] body, bool isJson)
    {
        var records = new RecordSet(_memory);
        OtlpRequest.Encode(signal, body, isJson, new DateTimeOffset(2027, 1, 5, 12, 0, 0, TimeSpan.Zero), _memory, records);
        return records;
    }
}
