using System.Text;
using ActorBroker.Registry.Codecs;
using ActorBroker.Registry.Schemas;
using ActorBroker.Registry.Schemas.Formats;

namespace ActorBroker.Connect.Tests.Schemas;

/// <summary>Schemas and records in the forms that Confluent's Java serializer writes.</summary>
public sealed class JavaProtobufTests
{
    private const string Proto3 = "syntax = \"proto3\"; package shop; ";

    private const string Nested = """
        message Created { string id = 1; }
        message Paid { string receipt = 1; }
        message Refunded { int32 cents = 1; }
        """;

    private const string WithMap = Proto3 + "message Order { map<string, int32> counts = 1; " + Nested + " }";

    private const string WithEntry = Proto3 + """
        message Order {
          repeated .shop.Order.CountsEntry counts = 1;
          message CountsEntry { option map_entry = true; string key = 1; int32 value = 2; }
        """ + Nested + " }";

    [Theory]
    [InlineData(".shop.Order.CountsEntry counts")]
    [InlineData("CountsEntry counts")]
    public void Map_written_as_an_entry_message_is_the_same_schema(string field)
    {
        var text = WithEntry.Replace(".shop.Order.CountsEntry counts", field, StringComparison.Ordinal);

        Assert.Equal(new ProtobufSchema(WithMap, []).Canonical, new ProtobufSchema(text, []).Canonical);
        Assert.Equal("""{"counts":{"a":2}}""", Decode(text, "00 0A05 0A0161 1002"));
    }

    [Fact]
    public void Entry_message_is_accepted_in_a_reference_and_hides_no_other_error()
    {
        const string Basket = Proto3 + "import \"order.proto\"; message Basket { Order order = 1; }";

        Assert.Equal("proto3", new ProtobufSchema(Basket, [new("order.proto", WithEntry)]).SyntaxOf(".shop.Order.CountsEntry"));
        var error = Assert.Throws<FormatException>(() => new ProtobufSchema(WithEntry + "message M { Unknown u = 1; }", []));
        Assert.Contains("Unknown", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("confluent", "meta type/decimal type/variant")]
    [InlineData("google/protobuf", "any api descriptor duration empty field_mask source_context struct timestamp type wrappers")]
    [InlineData("google/type", "calendar_period color date datetime dayofweek decimal expr fraction interval latlng money month")]
    [InlineData("google/type", "phone_number postal_address quaternion timeofday")]
    public void Files_that_Java_imports_without_a_reference_are_built_in(string folder, string files) => Assert.All(
        files.Split(' '),
        file => Assert.Equal("{}", Decode($"{Proto3}import \"{folder}/{file}.proto\"; message M {{}}", "00")));

    [Theory]
    [InlineData("google/type/decimal", "google.type.Decimal", "0A05 0A03312E35", "\"value\":\"1.5\"")]
    [InlineData("google/type/interval", "google.type.Interval", "0A04 1202083C", "\"end_time\":\"1970-01-01T00:01:00")]
    [InlineData("google/type/phone_number", "google.type.PhoneNumber", "0A05 1203120137", "\"number\":\"7\"")]
    [InlineData("confluent/type/variant", "confluent.type.Variant", "0A03 120101", "\"value\":\"AQ==\"")]
    public void Built_in_type_is_decoded(string file, string type, string fields, string expected) => Assert.Contains(
        expected, Decode($"{Proto3}import \"{file}.proto\"; message M {{ {type} f = 1; }}", $"00 {fields}"), StringComparison.Ordinal);

    [Theory]
    [InlineData("map", "040000 0A0178", """{"id":"x"}""")]
    [InlineData("map", "040004 0807", """{"cents":7}""")]
    [InlineData("entry", "040004 0A0178", """{"receipt":"x"}""")]
    [InlineData("descriptor", "040004 0A0178", """{"receipt":"x"}""")]
    public void Indexes_count_as_the_client_that_registered_the_schema_does(string form, string record, string json)
    {
        var display = new PayloadDecoder(ProtobufSchema.Type, new ProtobufSchema(SchemaIn(form), []));

        Assert.Equal(json, Decode(SchemaIn(form), record));
        Assert.Equal(json, display.Decode(Record(record), 1000).Json);
    }

    [Theory]
    [InlineData("map", "040006 0807", """{"cents":7}""")]
    [InlineData("map", "040004 0A0178", """{"receipt":"x"}""")]
    [InlineData("descriptor", "040000 0A0178", """{"id":"x"}""")]
    [InlineData("descriptor", "040004 0807", """{"cents":7}""")]
    public void Record_of_a_client_that_counts_the_other_way_is_recognized(string form, string record, string json) =>
        Assert.Equal(json, Decode(SchemaIn(form), record));

    [Theory]
    [InlineData("map", ".shop.Order.Paid")]
    [InlineData("entry", ".shop.Order.Created")]
    [InlineData("descriptor", ".shop.Order.Created")]
    public void Record_that_matches_two_messages_is_refused_unless_the_registered_form_is_trusted(string form, string name)
    {
        var trusting = new ProtobufSchema(SchemaIn(form), []).Indexes;
        trusting.TrustsRegisteredForm = true;

        var refused = Assert.Throws<FormatException>(() => Decode(SchemaIn(form), "040002 0A0178"));

        Assert.Contains($"It is either {name[1..]} or", refused.Message, StringComparison.Ordinal);
        Assert.Equal(name, trusting.ReadName(new WireBytes(Record("040002 0A0178").AsMemory(SchemaCodec.PrefixBytes))));
    }

    [Fact]
    public void Messages_declared_before_the_map_are_never_ambiguous() => Assert.Equal(
        """{"receipt":"x"}""", Decode(Proto3 + "message Order { " + Nested + " map<string, int32> counts = 1; }", "040002 0A0178"));

    [Theory]
    [InlineData("040008")]
    [InlineData("040001")]
    [InlineData("0202")]
    [InlineData("01")]
    [InlineData("FEFFFFFF0F")]
    public void Indexes_of_no_message_are_refused(string record) => Assert.Throws<FormatException>(() => Decode(WithMap, record));

    [Theory]
    [InlineData("map", 1)]
    [InlineData("entry", 2)]
    [InlineData("descriptor", 2)]
    public void Records_are_written_with_the_indexes_that_are_read(string form, int index) =>
        Assert.Equal([0, index], new ProtobufSchema(SchemaIn(form), []).Indexes.Find("Order.Paid").Path);

    private static string SchemaIn(string form) =>
        form switch { "map" => WithMap, "entry" => WithEntry, _ => new ProtobufSchema(WithMap, []).Serialized };

    private static byte[] Record(string hex) => Convert.FromHexString($"0000000001{hex}".Replace(" ", "", StringComparison.Ordinal));

    private static string Decode(string schema, string record) =>
        Encoding.UTF8.GetString(new SchemaCodec(1, new(ProtobufSchema.Type, schema, []), []).ToJson(Record(record)));
}
