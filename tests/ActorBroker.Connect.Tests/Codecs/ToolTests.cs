using System.Text;
using System.Web;
using ActorBroker.Cli.Tests.Support;
using ActorBroker.Connect.Schemas;
using ActorBroker.Connect.Tests.Http;
using ActorBroker.Registry.Rows;
using Avro;
using Avro.Generic;
using Confluent.Kafka;
using Confluent.SchemaRegistry;
using Confluent.SchemaRegistry.Serdes;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;

namespace ActorBroker.Connect.Tests.Codecs;

/// <summary>The codecs, through <c>produce</c> and <c>consume</c>, against Confluent's serializers and Google's Protobuf.</summary>
/// <remarks>Single quotes stand for double ones.</remarks>
[Trait(Tier.Name, Tier.Integration)]
public sealed class ToolTests(SharedHarness shared) : IClassFixture<SharedHarness>, IAsyncLifetime
{
    private readonly string _topic = $"t{Guid.NewGuid():N}";
    private WebServer _server = null!;

    private CachedSchemaRegistryClient Registry => field ??= new(new SchemaRegistryConfig { Url = _server.Address });

    private SerializationContext Context => new(MessageComponentType.Value, _topic);

    public async Task InitializeAsync()
    {
        var registry = new SchemaRegistry(shared.Harness.System);
        _server = await WebServer.StartAsync(request =>
        {
            var target = $"{request.Target[1..]}?".Split('?');
            var query = HttpUtility.ParseQueryString(target[1]);
            var response = registry.AnswerAsync(
                new(request.Method, target[0].Split('/'), query.Get, Encoding.UTF8.GetBytes(request.Body)), default);
            return new(response.Result.Status, response.Result.Body);
        });
        await shared.Harness.ProduceAsync(_topic);
    }

    public async Task DisposeAsync()
    {
        Registry.Dispose();
        await _server.DisposeAsync();
    }

    [Fact]
    public async Task Confluent_reads_and_rewrites_the_Avro_of_a_row()
    {
        var id = Guid.Parse("00112233-4455-6677-8899-aabbccddeeff");
        var at = new DateTime(1969, 7, 20, 20, 17, 40, 500, DateTimeKind.Utc);
        var type = DataType.Row(
            "shop.Order",
            new("price", DataType.Decimal(9, 2)), new("id", DataType.Of(DataKind.Uuid)), new("day", DataType.Of(DataKind.Date)),
            new("at", DataType.Of(DataKind.TimestampTz).OrNull()), new("time", DataType.Of(DataKind.Time)),
            new("sizes", DataType.Array(DataType.Of(DataKind.Int16).OrNull())));
        var encoder = await new RecordCodecs(shared.Harness.Client).RegisterAsync($"{_topic}-value", SchemaFormat.Avro, type, default);
        var bytes = encoder.Encode(
            new object[] { new DecimalValue("-1.29"), id, DateOnly.FromDateTime(at), at, at.TimeOfDay, new object?[] { 3L, null } });

        var read = await new AvroDeserializer<GenericRecord>(Registry).DeserializeAsync(bytes, false, Context);

        Assert.Equal<object>(
            [new AvroDecimal(-1.29m), id, at.Date, at, at.TimeOfDay, new object?[] { 3, null }],
            read.Schema.Fields.Select(each => read[each.Name]));
        Assert.Equal(bytes[5..], (await new AvroSerializer<GenericRecord>(Registry).SerializeAsync(read, Context))[5..]);
    }

    [Fact]
    public async Task Avro_with_references_unions_maps_recursion_and_defaults()
    {
        await RegisterAsync("state", SchemaType.Avro, "{'type':'enum','name':'x.State','symbols':['NEW','OLD']}");
        await RegisterAsync($"{_topic}-value", SchemaType.Avro, """
            {'type':'record','name':'x.Node','fields':[
              {'name':'state','type':'State','default':'OLD'},{'name':'any','type':['long','string']},
              {'name':'map','type':{'type':'map','values':'int'},'default':{'d':1}},{'name':'next','type':['null','Node']},
              {'name':'day','type':{'type':'int','connect.name':'io.debezium.time.Date'},'default':1}]}
            """, new Confluent.SchemaRegistry.SchemaReference("x.State", "state", 1));

        (await ProduceAsync("{'any':'12','next':{'state':'NEW','any':12,'map':{},'day':'1970-01-03'}}", "latest")).Ok();

        Assert.Equal(
            "{'state':'OLD','any':'12','map':{'d':1}," +
            "'next':{'state':'NEW','any':12,'map':{},'next':null,'day':'1970-01-03'},'day':'1970-01-02'}",
            await ConsumeAsync("--schema-registry", _server.Address));
        var read = await new AvroDeserializer<GenericRecord>(Registry).DeserializeAsync(await StoredAsync(), false, Context);
        Assert.Equal<object>(["12", 12L, 1], [read["any"], ((GenericRecord)read["next"])["any"], read["day"]]);
    }

    [Fact]
    public async Task Protobuf_of_a_compiled_descriptor_has_the_bytes_of_Googles_library()
    {
        const string Json = "{'name':'é','number':-5,'options':[{'name':'','value':{'type_url':'u','value':'AQ=='}}]}";
        var any = new Any { TypeUrl = "u", Value = ByteString.CopyFrom(1) };
        var message = new EnumValue { Name = "é", Number = -5, Options = { new Option { Value = any } } };
        await RegisterAsync($"{_topic}-value", SchemaType.Protobuf, EnumValue.Descriptor.File.SerializedData.ToBase64());

        (await ProduceAsync(Json, "latest#EnumValue")).Ok();

        Assert.Equal([2, (byte)(2 * EnumValue.Descriptor.Index), .. message.ToByteArray()], (await StoredAsync())[5..]);
        Assert.Equal(Json, await ConsumeAsync());
    }

    [Theory]
    [InlineData("struct", "Struct", "{'a':[1.5,null,{'b':false,'c':[]}],'d':''}")]
    [InlineData("timestamp", "Timestamp", "'1969-12-31T23:59:59.25Z'")]
    [InlineData("wrappers", "UInt64Value", "18446744073709551615")]
    public async Task Well_known_messages_have_the_bytes_of_Googles_library(string file, string name, string json)
    {
        var descriptor = new[] { Struct.Descriptor, Google.Protobuf.WellKnownTypes.Timestamp.Descriptor, UInt64Value.Descriptor }
            .Single(each => each.Name == name);
        var expected = JsonParser.Default.Parse(file == "wrappers" ? $"\"{json}\"" : json.Replace('\'', '"'), descriptor).ToByteArray();
        var schema = Save(
            "proto", $"syntax = 'proto3'; import 'google/protobuf/{file}.proto'; message M {{ google.protobuf.{name} v = 1; }}");

        (await ProduceAsync($"{{'v':{json}}}", schema)).Ok();

        Assert.Equal([0, 0x0A, (byte)expected.Length, .. expected], (await StoredAsync())[5..]);
        Assert.Equal($"{{'v':{json}}}", await ConsumeAsync());
    }

    [Fact]
    public async Task Confluents_JSON_has_its_types_and_Confluent_validates_ours()
    {
        var (codecs, order) = (new RecordCodecs(shared.Harness.Client), new Order(0.10m, DateTimeOffset.UnixEpoch, Guid.Empty, [1]));
        var (type, value) =
            (await codecs.DecodeAsync(await new JsonSerializer<Order>(Registry).SerializeAsync(order, Context), default))!.Value;
        Assert.Equal("row<Price decimal?, At timestamptz?, Id uuid?, Sizes array<int32>?>", type.ToString());

        var ours = (await codecs.RegisterAsync($"{_topic}-value", SchemaFormat.JsonSchema, type, default)).Encode(value);
        Assert.Equivalent(order, await new JsonDeserializer<Order>(Registry).DeserializeAsync(ours, false, Context));
    }

    [Fact]
    public async Task Undeclared_JSON_properties_are_kept()
    {
        const string Json = "{'a':[{'b':1,'c':[2]}],'d':'x'}";
        (await ProduceAsync(
            Json, Save("json", "{'properties':{'a':{'type':'array','items':{'properties':{'b':{'type':'integer'}}}}}}"))).Ok();
        var (type, value) = (await new RecordCodecs(shared.Harness.Client).DecodeAsync(await StoredAsync(), default))!.Value;
        Assert.Equal(Json, RowJson.ToJson(type, value).Replace('"', '\''));
    }

    [Theory]
    [InlineData("avsc", "{'type':'record','name':'R','fields':[{'name':'n','type':'int'}]}")]
    [InlineData("proto", "syntax = 'proto3'; message R { int32 n = 1; }")]
    [InlineData("json", "{'properties':{'n':{'type':'integer'}},'additionalProperties':false}")]
    public async Task Keys_tombstones_and_CSV_are_encoded_and_a_type_mismatch_names_its_field(string extension, string text)
    {
        var file = Save(extension, text);
        (await ProduceAsync("{'n':1}|NULL", file, "--key-schema", file, "--key-separator", "|", "--null-value", "NULL")).Ok();
        (await ProduceAsync("n\r\n2\r\n", "latest", "--input", "csv", "--key", "n", "--key-schema", "latest")).Ok();
        Assert.Matches(@"value of record 1 .*\bn\b", (await ProduceAsync("{'n':1.5}", "latest")).FailedWith(1).Error);
        Assert.Contains("typo", (await ProduceAsync("{'n':1,'typo':2}", "latest")).FailedWith(1).Error);
        Assert.Equal("{'n':1}=null {'n':2}={'n':2}", await ConsumeAsync("--format", "%k=%v "));
    }

    [Theory]
    [InlineData("{'type':'array','items':'null'}", 0xFE, 8, "expands to more than")]
    [InlineData("{'type':'record','name':'R','fields':[{'name':'r','type':['null','R']}]}", 2, 100_000, "levels deep")]
    public async Task Data_that_claims_endless_items_or_depth_is_printed_undecoded(string schema, byte filler, int count, string warning)
    {
        var id = await RegisterAsync(_topic, SchemaType.Avro, schema);
        byte[] record = [0, 0, 0, 0, (byte)id, .. Enumerable.Repeat(filler, count), 0];
        await using (var producer = shared.Harness.Client.CreateProducer<byte[], byte[]>()) await producer.SendAsync(
            new(_topic, null, record));

        var run = (await RunAsync("", "consume", "--decode", "--format", "%v")).Ok();

        Assert.Equal(record, run.OutputBytes);
        Assert.Contains(warning, run.Error);
    }

    [Fact]
    public async Task Get_decodes_the_latest_value_and_the_history_of_a_key()
    {
        var id = await RegisterAsync(_topic, SchemaType.Avro, "{'type':'record','name':'R','fields':[{'name':'n','type':'int'}]}");
        var (topic, key) = ($"{_topic}-keys", "k"u8.ToArray());
        (await CliRun.OfAsync("topics", "create", topic, "--config", "key.index=true", "--bootstrap", shared.Harness.Node.Bootstrap)).Ok();
        await shared.Harness.Client.Keys(topic)
            .AppendAsync(key, 0, [new("plain"u8.ToArray()), new(null), new(new byte[] { 0, 0, 0, 0, (byte)id, 14 })]);

        Assert.Equal("{'n':7}\n", await GetAsync());
        Assert.Equal("1\tplain\n2\tnull\n3\t{'n':7}\n", await GetAsync("--history"));
        Assert.Matches("'version':3.*n.*7", await GetAsync("--json"));

        async Task<string> GetAsync(params string[] options) =>
            (await CliRun.OfAsync(["get", topic, "k", "--decode", "--bootstrap", shared.Harness.Node.Bootstrap, .. options])).Ok().Output
                .Replace('"', '\'');
    }

    private Task<int> RegisterAsync(
        string subject, SchemaType type, string text, params List<Confluent.SchemaRegistry.SchemaReference> uses) =>
        Registry.RegisterSchemaAsync(subject, new Confluent.SchemaRegistry.Schema(text.Replace('\'', '"'), uses, type));

    private string Save(string extension, string schema)
    {
        var path = Path.Combine(shared.Harness.Folder, $"{_topic}.{extension}");
        File.WriteAllText(path, schema.Replace('\'', '"'));
        return path;
    }

    private Task<CliRun> RunAsync(string input, string command, params string[] options) =>
        CliRun.WithInputAsync(input.Replace('\'', '"'), [command, _topic, "--bootstrap", shared.Harness.Node.Bootstrap, .. options]);

    private Task<CliRun> ProduceAsync(string input, string schema, params string[] options) =>
        RunAsync(input, "produce", ["--value-schema", schema, .. options]);

    private async Task<string> ConsumeAsync(params string[] options) =>
        (await RunAsync("", "consume", ["--decode", .. options])).Ok().Output.TrimEnd().Replace('"', '\'');

    private async Task<byte[]> StoredAsync() => (await RunAsync("", "consume", "--format", "%v")).Ok().OutputBytes;

    public sealed record Order(decimal Price, DateTimeOffset At, Guid Id, int[] Sizes);
}
