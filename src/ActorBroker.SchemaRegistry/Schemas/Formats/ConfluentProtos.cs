using System.Text;
using Google.Protobuf.Reflection;

namespace ActorBroker.Registry.Schemas.Formats;

/// <summary>The files that Confluent's serializers import without registering them, and that the parser lacks.</summary>
internal static class ConfluentProtos
{
    public const int MetaNumber = 1088;

    public static readonly IReadOnlyDictionary<string, string> Files = new Dictionary<string, string>
    {
        ["confluent/meta.proto"] = """
            syntax = "proto3";
            package confluent;
            import "google/protobuf/descriptor.proto";
            message Meta { string doc = 1; map<string, string> params = 2; repeated string tags = 3; }
            """ + string.Concat(
                new[] { ("File", "file"), ("Message", "message"), ("Field", "field"), ("Enum", "enum"), ("EnumValue", "enum_value") }
                    .Select(each => $"\nextend google.protobuf.{each.Item1}Options {{ Meta {each.Item2}_meta = {MetaNumber}; }}")),
        ["confluent/type/decimal.proto"] = """
            syntax = "proto3";
            package confluent.type;
            message Decimal { bytes value = 1; uint32 precision = 2; int32 scale = 3; }
            """,
        ["confluent/type/variant.proto"] = """
            syntax = "proto3";
            package confluent.type;
            message Variant { bytes metadata = 1; bytes value = 2; }
            """,
        ["google/type/decimal.proto"] = """
            syntax = "proto3";
            package google.type;
            message Decimal { string value = 1; }
            """,
        ["google/type/interval.proto"] = """
            syntax = "proto3";
            package google.type;
            import "google/protobuf/timestamp.proto";
            message Interval { google.protobuf.Timestamp start_time = 1; google.protobuf.Timestamp end_time = 2; }
            """,
        ["google/type/phone_number.proto"] = """
            syntax = "proto3";
            package google.type;
            message PhoneNumber {
              message ShortCode { string region_code = 1; string number = 2; }
              oneof kind { string e164_number = 1; ShortCode short_code = 2; }
              string extension = 3;
            }
            """,
    };

    /// <summary>The <c>params</c> of a field's <c>confluent.field_meta</c> option.</summary>
    public static Dictionary<string, string> ParametersOf(FieldDescriptorProto field)
    {
        Dictionary<string, string> parameters = [];
        var options = field.Options is null ? null : ProtobufSchema.BytesOf(field.Options);
        foreach (var entry in Parts(options, MetaNumber).SelectMany(meta => Parts(meta, 2))) parameters[Text(entry, 1)] = Text(entry, 2);
        return parameters;

        static string Text(ReadOnlyMemory<byte> entry, uint number) => Encoding.UTF8.GetString(Parts(entry, number).LastOrDefault().Span);
    }

    private static IEnumerable<ReadOnlyMemory<byte>> Parts(ReadOnlyMemory<byte> message, uint number) =>
        new WireBytes(message).Fields().Where(field => field.Number == number).Select(field => field.Bytes);
}
