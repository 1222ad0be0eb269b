using System.Text;
using ActorBroker.Registry.Codecs;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect.Tests.Codecs;

/// <summary>Rows go through the built-in registry in each format, and come back with their types.</summary>
public sealed class RoundTripTests(SharedHarness shared) : IClassFixture<SharedHarness>
{
    private static readonly (DataType Type, string Values)[] Samples =
    [
        (DataType.Of(DataKind.Boolean), "[true,false]"),
        (DataType.Of(DataKind.Int16), "[-32768,0,32767]"),
        (DataType.Of(DataKind.Int32), "[-2147483648,0,2147483647]"),
        (DataType.Of(DataKind.Int64), "[-9223372036854775808,0,9223372036854775807]"),
        (DataType.Of(DataKind.Float32), "[0.1,-0,'NaN','-Infinity']"),
        (DataType.Of(DataKind.Float64), "[0.75,0,1E+300,'Infinity']"),
        (DataType.Decimal(40, 2), "[12.50,0.00,-1.28,-12345678901234567890123456789012345678.90]"),
        (DataType.Of(DataKind.Decimal), "[0.000000000000000000000000000000000001,0,'NaN',1.500]"),
        (DataType.Of(DataKind.String), $"['Zürich','','\\u0000','{new string('x', 300)}']"),
        (DataType.Of(DataKind.Bytes), "['AP8=','','AA==']"),
        (DataType.Of(DataKind.Date), "['1969-12-31','1970-01-01','0001-01-01','9999-12-31']"),
        (DataType.Of(DataKind.Time), "['03:04:05.000006','00:00:00','24:00:00']"),
        (DataType.Of(DataKind.Timestamp), "['1969-12-31T23:59:59.5','1970-01-01T00:00:00','9999-12-31T23:59:59.999999']"),
        (DataType.Of(DataKind.TimestampTz), "['2026-01-02T03:04:50Z','0001-01-01T00:00:00Z']"),
        (DataType.Of(DataKind.Uuid), "['00112233-4455-6677-8899-aabbccddeeff']"),
        (DataType.Of(DataKind.Json), "[{'a':[1,null]},'text',1.10]"),
        (DataType.Row("point", new DataField("x", DataType.Of(DataKind.Int32).OrNull())), "[{'x':1},{'x':null}]"),
        (DataType.Array(DataType.Of(DataKind.Int32)), "[[1,0],[]]"),
    ];

    private static readonly DataType AllTypes = DataType.Row("shop.2026-orders.Value", Samples.SelectMany((each, i) => new DataField[]
    {
        new($"plain{i}", each.Type), new($"{i} größe", each.Type.OrNull()),
        new($"list{i}", DataType.Array(each.Type)), new($"List_{i}", DataType.Array(each.Type.OrNull()).OrNull()),
    }));

    private readonly RecordCodecs _codecs = new(shared.Harness.Client);

    public static TheoryData<string> Formats => [.. Enum.GetNames<SchemaFormat>()];

    [Theory]
    [MemberData(nameof(Formats))]
    public async Task Every_type_survives_with_its_extremes_nulls_and_names(string format)
    {
        var encoder = await RegisterAsync(format, "all", AllTypes);
        foreach (var json in Enumerable.Range(0, 4).Select(RowOf))
        {
            var (type, value) = (await _codecs.DecodeAsync(encoder.EncodeJson(Encoding.UTF8.GetBytes(json)), default))!.Value;
            Assert.Equal(AllTypes.ToString(), type.ToString());
            Assert.Equal(json, RowJson.ToJson(type, value));
        }

        Assert.StartsWith(
            "field plain0: ", Assert.Throws<FormatException>(() => encoder.Encode(new object[AllTypes.Fields.Count])).Message);
    }

    [Theory]
    [MemberData(nameof(Formats))]
    public async Task Damaged_records_fail_with_FormatException_only(string format)
    {
        var record = (await RegisterAsync(format, "all", AllTypes)).EncodeJson(Encoding.UTF8.GetBytes(RowOf(0)));
        var (random, refused) = (new Random(1), 0);
        for (var i = 0; i < 300; i++)
        {
            var damaged = record.ToArray();
            damaged[random.Next(SchemaCodec.PrefixBytes, record.Length)] = (byte)random.Next(256);
            if (await Record.ExceptionAsync(async () => await _codecs.DecodeAsync(damaged, default)) is not { } fault) continue;
            Assert.True(fault is FormatException, fault.ToString());
            refused++;
        }

        Assert.NotEqual(0, refused);
    }

    [Theory]
    [MemberData(nameof(Formats))]
    public async Task Nullable_fields_can_be_added_and_dropped_and_a_retyped_one_is_refused(string format)
    {
        DataField id = new("id", DataType.Of(DataKind.Int64), 1), note = new("note", DataType.Of(DataKind.String).OrNull(), 3);
        await RegisterAsync(format, "changes", Envelope(id, new("days", DataType.Array(DataType.Of(DataKind.Date).OrNull()).OrNull(), 2)));
        var second = await RegisterAsync(format, "changes", Envelope(id, note));

        var (type, value) = (await _codecs.DecodeAsync(second.Encode(new object?[] { null, new object[] { 1L, "n" } }), default))!.Value;
        Assert.Equal("""{"before":null,"after":{"id":1,"note":"n"}}""", RowJson.ToJson(type, value));
        Assert.Equal(second.SchemaId, (await RegisterAsync(format, "changes", Envelope(id, note))).SchemaId);
        var retyped = Envelope(id with { Type = DataType.Of(DataKind.String) }, note);
        Assert.Contains(
            "incompatible", (await Assert.ThrowsAsync<ConnectorException>(() => RegisterAsync(format, "changes", retyped))).Message);

        static DataType Envelope(params DataField[] fields) =>
            DataType.Row(
                "t.Envelope", new[] { "before", "after" }.Select(name => new DataField(name, DataType.Row("t.Value", fields).OrNull())));
    }

    [Fact]
    public async Task Kafka_Connect_JSON_has_its_logical_types()
    {
        var record = """
            {'schema':{'type':'struct','fields':[
              {'field':'a','type':'bytes','name':'org.apache.kafka.connect.data.Decimal',
                  'parameters':{'scale':'2','connect.decimal.precision':'9'}},
              {'field':'b','type':'bytes','name':'org.apache.kafka.connect.data.Decimal','parameters':{'scale':'1'}},
              {'field':'c','type':'struct','name':'io.debezium.data.VariableScaleDecimal','optional':true,
               'fields':[{'field':'scale','type':'int32'},{'field':'value','type':'bytes'}]},
              {'field':'d','type':'array','items':{'type':'int32','name':'io.debezium.time.Date'}},
              {'field':'e','type':'int64','name':'io.debezium.time.MicroTimestamp'},
              {'field':'f','type':'string','name':'io.debezium.time.ZonedTimestamp'},
              {'field':'g','type':'string','name':'io.debezium.data.Json'}]},
             'payload':{'a':'BOI=','b':0.5,'c':{'scale':3,'value':'/w=='},'d':[1],'e':1500000,'f':'2026-01-02T03:04:05+01:00','g':'__gone'}}
            """.Replace('\'', '"');

        var (type, value) = (await _codecs.DecodeAsync(Encoding.UTF8.GetBytes(record), default))!.Value;

        Assert.Equal("row<a decimal(9,2), b decimal, c decimal?, d array<date>, e timestamp, f timestamptz, g json>", type.ToString());
        Assert.Equal(
            """{"a":12.50,"b":0.5,"c":-0.001,"d":["1970-01-02"],"e":"1970-01-01T00:00:01.5","f":"2026-01-02T02:04:05Z","g":"__gone"}""",
            RowJson.ToJson(type, value));
    }

    [Fact]
    public async Task Other_records_have_no_type_and_an_unknown_schema_is_named()
    {
        Assert.Null(await _codecs.DecodeAsync(null, default));
        Assert.Null(await _codecs.DecodeAsync("""{"schema":"public","payload":{"id":1}}"""u8.ToArray(), default));
        var unknown = await Assert.ThrowsAsync<UnknownSchemaException>(async () => await _codecs.DecodeAsync([0, 0, 1, 0, 0], default));
        Assert.Equal(65536, unknown.SchemaId);
    }

    private static string RowOf(int n) => "{" + string.Join(',', Samples.Select((each, i) =>
    {
        var all = RowJson.ElementOf(each.Values.Replace('\'', '"'));
        var one = all[n % all.GetArrayLength()].GetRawText();
        var list = n switch { 0 => $"[null,{all.GetRawText()[1..]}", 1 => "[]", _ => "null" };
        return $"\"plain{i}\":{one},\"{i} größe\":{(n == 3 ? "null" : one)},\"list{i}\":{all},\"List_{i}\":{list}";
    })) + "}";

    private Task<RecordEncoder> RegisterAsync(string format, string name, DataType type) =>
        _codecs.RegisterAsync($"{name}-{format}", Enum.Parse<SchemaFormat>(format), type, default);
}
