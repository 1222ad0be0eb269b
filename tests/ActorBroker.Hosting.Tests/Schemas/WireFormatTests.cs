using System.Buffers;
using System.Buffers.Binary;
using ActorBroker.Client;
using ActorBroker.Client.Schemas;
using ActorBroker.Hosting.Tests.Protos;
using ActorBroker.Hosting.Tests.Support;
using ActorBroker.Samples.Orders;
using Avro;
using Avro.Generic;
using Avro.Specific;
using Confluent.SchemaRegistry.Serdes;
using Google.Protobuf;
using Theirs = Confluent.SchemaRegistry;

namespace ActorBroker.Hosting.Tests.Schemas;

/// <summary>Our serializers and Confluent's read each other's bytes, through one registry.</summary>
[Collection(nameof(RegistryNode))]
public sealed class WireFormatTests(RegistryNode node) : IDisposable
{
    private static readonly Order Ann = new() { Customer = "ann", Total = 20.5 };

    private readonly SchemaRegistryClient _ours = node.NewRegistry();
    private readonly Theirs.CachedSchemaRegistryClient _theirs = new(new Theirs.SchemaRegistryConfig { Url = node.Url });

    public void Dispose()
    {
        _ours.Dispose();
        _theirs.Dispose();
    }

    [Fact]
    public async Task Avro_has_the_bytes_of_Confluent_in_both_directions()
    {
        var theirs = await new AvroSerializer<Order>(_theirs).SerializeAsync(Ann, Value("avro"));
        var ours = await WriteAsync(_ours.Avro<Order>(), "avro", Ann);

        Assert.Equal(theirs, ours);
        Assert.Equal(Ann, await ReadAsync(_ours.Avro<Order>(), theirs));
        Assert.Equal(Ann, await new AvroDeserializer<Order>(_theirs).DeserializeAsync(ours, false, Value("avro")));
        Assert.Equal("ann", (await ReadAsync(_ours.Avro<GenericRecord>(), theirs))["Customer"]);
        Assert.Equal(
            await new AvroSerializer<string>(_theirs).SerializeAsync("ann", new(Confluent.Kafka.MessageComponentType.Key, "avro")),
            await WriteAsync(_ours.Avro<string>(), "avro", "ann", isKey: true));
        await Assert.ThrowsAsync<RecordFormatException>(() => ReadAsync(_ours.Avro<Order>(), [.. ours, 0]));
        await Assert.ThrowsAsync<RecordFormatException>(() => ReadAsync(_ours.Avro<Order>(), ours[..^1]));
    }

    [Fact]
    public async Task A_schema_GUID_in_a_header_is_read_and_never_written_again()
    {
        var (headers, serde) = (new Confluent.Kafka.Headers(), _ours.Avro<Order>());
        var config = new AvroSerializerConfig { SchemaIdStrategy = Theirs.SchemaIdSerializerStrategy.Header };
        var theirs = await new AvroSerializer<Order>(_theirs, config)
            .SerializeAsync(Ann, new(Confluent.Kafka.MessageComponentType.Value, "tagged", headers));
        var context = new SerializationContext("tagged", false, [new(headers[0].Key, headers[0].GetValueBytes())]);

        await serde.PrepareAsync(theirs, context, CancellationToken.None);
        await serde.PrepareAsync(context, CancellationToken.None);

        Assert.Equal(Ann, serde.Deserialize(theirs, context));
        Assert.Throws<RecordFormatException>(() => serde.Serialize(Ann, new ArrayBufferWriter<byte>(), context));
    }

    [Fact]
    public async Task Avro_resolves_another_version_and_its_references()
    {
        const string City = """{"type":"record","name":"City","fields":[{"name":"name","type":"string"}]}""";
        const string Later = """
            {"type":"record","name":"Order","namespace":"ActorBroker.Samples.Orders","fields":[
              {"name":"City","type":"geo.City"},{"name":"Total","type":"int"},{"name":"Customer","type":"string"}]}
            """;
        await _theirs.RegisterSchemaAsync("city", new Theirs.Schema(City.Replace("City", "geo.City", StringComparison.Ordinal), default));
        var id = await _theirs.RegisterSchemaAsync("later-value", new Theirs.Schema(Later, [new("geo.City", "city", 1)], default));

        var order = await ReadAsync(_ours.Avro<Order>(), [.. Header(id), 2, (byte)'x', 14, 4, .. "bo"u8]);

        Assert.Equal(new Order { Customer = "bo", Total = 7 }, order);
    }

    [Fact]
    public async Task Avro_reads_a_writer_with_a_null_namespace_and_an_alias_that_is_a_field()
    {
        const string Written = """
            {"type":"record","name":"ActorBroker.Samples.Orders.Order","namespace":null,"fields":[
              {"name":"Total","type":"int","aliases":["Customer"]},{"name":"Customer","type":"string"}]}
            """;
        var id = await _theirs.RegisterSchemaAsync("dialect-value", new Theirs.Schema(Written, default));

        Assert.Equal(new Order { Customer = "bo", Total = 7 }, await ReadAsync(_ours.Avro<Order>(), [.. Header(id), 14, 4, .. "bo"u8]));
    }

    [Fact]
    public async Task Generic_Avro_records_are_written_with_the_given_schema()
    {
        var schema = (RecordSchema)((ISpecificRecord)Ann).Schema;
        var record = new GenericRecord(schema);
        record.Add("Customer", "ann");
        record.Add("Total", 20.5);

        Assert.Equal(Ann, await ReadAsync(_ours.Avro<Order>(), await WriteAsync(_ours.Avro<GenericRecord>(schema), "generic", record)));
        Assert.Throws<ArgumentException>(() => _ours.Avro<Parcel>());
    }

    [Fact]
    public async Task Json_is_read_in_both_directions()
    {
        var parcel = new Parcel { City = "Rome", Weight = 2.5m, Items = ["pen"], SentAt = DateTimeOffset.UnixEpoch };

        var theirs = await new JsonSerializer<Parcel>(_theirs).SerializeAsync(parcel, Value("their-json"));
        var ours = await WriteAsync(_ours.Json<Parcel>(), "our-json", parcel);

        Assert.Equivalent(parcel, await ReadAsync(_ours.Json<Parcel>(), theirs), strict: true);
        var validating = new JsonDeserializer<Parcel>(_theirs, await _theirs.GetSchemaAsync(IdOf(ours)));
        Assert.Equivalent(parcel, await validating.DeserializeAsync(ours, false, Value("our-json")), strict: true);
        Assert.Equal("Oslo", (await ReadAsync(_ours.Json<Parcel>(), [.. ours[..5], .. """{"city":"Oslo"}"""u8])).City);
    }

    [Fact]
    public async Task Json_that_violates_its_schema_is_refused_and_an_optional_property_can_be_added()
    {
        var invalid = await Assert.ThrowsAsync<RecordFormatException>(() => WriteAsync(_ours.Json<Named>(), "named", new Named(null!)));
        Assert.Contains("#/Name", invalid.Message, StringComparison.Ordinal);

        await WriteAsync(_ours.Json<Aged>(), "named", new Aged("ann"));
        var incompatible = await Assert.ThrowsAsync<BrokerException>(() => WriteAsync(_ours.Json<Parcel>(), "named", new Parcel()));
        Assert.Contains("named-value: HTTP 409", incompatible.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1, """{"multipleOf":0.01}""", "19.99", "19.995")]
    [InlineData(2, """{"maximum":999.99}""", "999.99", "999.9900000000000001")]
    [InlineData(3, """{"minimum":0.3}""", "0.3", "0.29999999999999999")]
    [InlineData(4, """{"exclusiveMinimum":0.3}""", "0.30000000000000001", "0.3")]
    [InlineData(5, """{"exclusiveMinimum":0}""", "1e-40", "0.0")]
    [InlineData(6, """{"type":"integer"}""", "2.0", "2.5")]
    [InlineData(7, """{"type":"integer","minimum":0}""", "18446744073709551615", "-1e300")]
    [InlineData(8, """{"type":"number","minimum":0}""", "1e300", "-1e-300")]
    [InlineData(9, """{"enum":[19.9,0.00001,3]}""", "19.90", "19.8")]
    [InlineData(10, """{"enum":[19.9,0.00001,3]}""", "0.00001", "3.5")]
    public async Task Json_numbers_are_validated_as_they_are_written(int number, string rule, string valid, string invalid)
    {
        (string Schema, string Json)[] places =
        [
            ("RULE", "N"),
            ("""{"properties":{"price":RULE}}""", """{"price":N}"""),
            ("""{"additionalProperties":RULE}""", """{"price":N}"""),
            ("""{"items":{"anyOf":[RULE]}}""", "[N]"),
            ("""{"items":{"$ref":"#/$defs/price"},"$defs":{"price":RULE}}""", "[N]"),
        ];
        foreach (var (index, (schema, json)) in places.Index())
        {
            var serde = _ours.Json<System.Text.Json.JsonElement>(schema.Replace("RULE", rule, StringComparison.Ordinal));
            await SendAsync(valid);
            await Assert.ThrowsAsync<RecordFormatException>(() => SendAsync(invalid));

            Task SendAsync(string text) => WriteAsync(
                serde, $"number-{number}-{index}", System.Text.Json.JsonElement.Parse(json.Replace("N", text, StringComparison.Ordinal)));
        }
    }

    /// <summary>The payloads are those that the ProtobufSerializer of Confluent's Python client writes for the same messages.</summary>
    [Fact]
    public async Task Protobuf_has_the_bytes_of_Confluent_and_registers_its_imports()
    {
        await AssertPayloadAsync(new Invoice { Customer = "ann", Total = new() { Cents = 5 } }, "000A03616E6E12020805");
        await AssertPayloadAsync(new Refund { Customer = "ann" }, "02021203616E6E");
        var line = await AssertPayloadAsync(new Refund.Types.Line { Item = "pen" }, "0402020A0370656E");

        var reference = Assert.Single((await _theirs.GetSchemaAsync(IdOf(line))).References);
        Assert.Equal(("shared/money.proto", "shared/money.proto", 1), (reference.Name, reference.Subject, reference.Version));
        byte[] fromJava = [.. line[..5], 4, 2, 0, .. line[8..]];
        Assert.Equal("pen", (await ReadAsync(_ours.Protobuf<Refund.Types.Line>(), fromJava)).Item);
        var other = await Assert.ThrowsAsync<RecordFormatException>(() => ReadAsync(_ours.Protobuf<Invoice>(), line));
        Assert.Contains("is not shop.Invoice", other.Message, StringComparison.Ordinal);
        other = await Assert.ThrowsAsync<RecordFormatException>(() => ReadAsync(_ours.Avro<Order>(), line));
        Assert.Contains("is PROTOBUF, but the deserializer reads AVRO", other.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Options_choose_the_subject_and_forbid_registration()
    {
        SchemaRegistryOptions options = new() { Url = node.Url, SubjectNameStrategy = SubjectNameStrategy.TopicRecord };
        using var registering = new SchemaRegistryClient(options);
        options.AutoRegister = false;
        using var readOnly = new SchemaRegistryClient(options);
        var serde = readOnly.Avro<Order>();

        var missing = await Assert.ThrowsAsync<BrokerException>(() => WriteAsync(serde, "strict", Ann));
        Assert.Contains("Subject strict-ActorBroker.Samples.Orders.Order does not have", missing.Message, StringComparison.Ordinal);
        Assert.Equal(await WriteAsync(registering.Avro<Order>(), "strict", Ann), await WriteAsync(serde, "strict", Ann));
    }

    [Fact]
    public async Task A_wrong_URL_is_not_blamed_on_the_record()
    {
        using var wrong = new SchemaRegistryClient($"{node.Url}/elsewhere");

        await Assert.ThrowsAsync<BrokerException>(() => ReadAsync(wrong.Avro<Order>(), Header(1)));
        await Assert.ThrowsAsync<RecordFormatException>(() => ReadAsync(_ours.Avro<Order>(), Header(999_999)));
        Assert.Throws<ArgumentException>(() => new SchemaRegistryClient("localhost:9644"));
        Assert.DoesNotContain(
            "secret", Assert.Throws<ArgumentException>(() => new SchemaRegistryClient("http://a:secret@b")).Message,
            StringComparison.Ordinal);
    }

    private static Confluent.Kafka.SerializationContext Value(string topic) =>
        new(Confluent.Kafka.MessageComponentType.Value, topic, []);

    private static int IdOf(byte[] bytes) => BinaryPrimitives.ReadInt32BigEndian(bytes.AsSpan(1));

    private static byte[] Header(int id) => [0, (byte)(id >> 24), (byte)(id >> 16), (byte)(id >> 8), (byte)id];

    private static async Task<byte[]> WriteAsync<T>(SchemaSerde<T> serde, string topic, T value, bool isKey = false)
    {
        var (context, bytes) = (new SerializationContext(topic, isKey, []), new ArrayBufferWriter<byte>());
        await serde.PrepareAsync(context, CancellationToken.None);
        serde.Serialize(value, bytes, context);
        return bytes.WrittenSpan.ToArray();
    }

    private static async Task<T> ReadAsync<T>(SchemaSerde<T> serde, byte[] bytes)
    {
        await serde.PrepareAsync(bytes, new("any", false, []), CancellationToken.None);
        return serde.Deserialize(bytes);
    }

    private async Task<byte[]> AssertPayloadAsync<T>(T message, string payload)
        where T : IMessage<T>, new()
    {
        var bytes = await WriteAsync(_ours.Protobuf<T>(), "proto", message);
        Assert.Equal(payload, Convert.ToHexString(bytes[5..]));
        Assert.Equal(message, await ReadAsync(_ours.Protobuf<T>(), bytes));
        return bytes;
    }

    public sealed class Parcel
    {
        public string City { get; set; } = "";

        public decimal Weight { get; set; }

        public IReadOnlyList<string> Items { get; set; } = [];

        public DateTimeOffset? SentAt { get; set; }
    }

    private sealed record Named(string Name);

    private sealed record Aged(string Name, int? Age = null);
}
