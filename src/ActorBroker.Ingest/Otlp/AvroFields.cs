using ActorBroker.Registry.Codecs;

namespace ActorBroker.Ingest.Otlp;

/// <summary>The Avro types of the records' fields.</summary>
internal static class AvroFields
{
    public const string Text = "\"string\"", Int = "\"int\"", Long = "\"long\"", Double = "\"double\"", Boolean = "\"boolean\"";
    public const string Time = """{"type":"long","logicalType":"timestamp-micros"}""";
    public const string Json = $$"""{"type":"string","{{LogicalType.TypeProperty}}":"{{LogicalType.Json}}"}""";

    public static string Field(string name, string type) => $$"""{"name":"{{name}}","type":{{type}}}""";

    public static string Optional(string name, string type) => $$"""{"name":"{{name}}","type":["null",{{type}}],"default":null}""";

    public static string ArrayOf(string type) => $$"""{"type":"array","items":{{type}}}""";

    /// <summary>A signal's own fields, between those that <see cref="OtlpRow"/> writes for all signals.</summary>
    public static RecordSchema SchemaOf(string name, params string[] own)
    {
        string[] fields =
        [
            Field("time", Time), Optional("service", Text), .. own, Field("attributes", Json), Field("flags", Int),
            Optional("scope", Text), Optional("scope_version", Text), Field("scope_attributes", Json), Field("resource", Json),
        ];
        return new("AVRO", $$"""{"type":"record","name":"actorbroker.otel.{{name}}","fields":[{{string.Join(',', fields)}}]}""");
    }
}
