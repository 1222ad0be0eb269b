using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Json;
using ActorBroker.Registry.Rows;
using MongoDB.Bson;
using MongoDB.Bson.IO;

namespace ActorBroker.Connect.MongoDb;

/// <summary>Writes BSON values as Extended JSON without spaces, so that equal keys have equal bytes whatever the driver's layout.</summary>
internal static class BsonText
{
    private static readonly JsonWriterSettings CanonicalMode = new() { OutputMode = JsonOutputMode.CanonicalExtendedJson };
    private static readonly JsonWriterSettings RelaxedMode = new() { OutputMode = JsonOutputMode.RelaxedExtendedJson };

    /// <summary>Keeps every type.</summary>
    public static string Canonical(BsonValue value) => TextOf(value, isCanonical: true);

    /// <summary>Has plain numbers, and dates in ISO 8601.</summary>
    public static string Relaxed(BsonValue value) => TextOf(value, isCanonical: false);

    private static string TextOf(BsonValue value, bool isCanonical)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(buffer, RowJson.WriterOptions)) Write(json, value, isCanonical);
        return Encoding.UTF8.GetString(buffer.WrittenSpan);
    }

    private static void Write(Utf8JsonWriter json, BsonValue value, bool isCanonical)
    {
        switch (value)
        {
            case BsonDocument document:
                json.WriteStartObject();
                foreach (var field in document)
                {
                    json.WritePropertyName(field.Name);
                    Write(json, field.Value, isCanonical);
                }

                json.WriteEndObject();
                break;
            case BsonArray items:
                json.WriteStartArray();
                foreach (var item in items) Write(json, item, isCanonical);
                json.WriteEndArray();
                break;
            case BsonString text: json.WriteStringValue(text.Value); break;
            case BsonBoolean flag: json.WriteBooleanValue(flag.Value); break;
            case BsonNull: json.WriteNullValue(); break;
            case BsonInt32 or BsonInt64 when !isCanonical: json.WriteNumberValue(value.ToInt64()); break;
            case BsonDouble { Value: var number } when double.IsFinite(number):
                // The driver prints 17 digits. These are the fewest that give the same number.
                var digits = number.ToString(CultureInfo.InvariantCulture);
                if (!digits.AsSpan().ContainsAny('.', 'E')) digits += ".0";
                json.WriteRawValue(isCanonical ? $$"""{"$numberDouble":"{{digits}}"}""" : digits, skipInputValidation: true);
                break;
            case BsonObjectId id: json.WriteRawValue($$"""{"$oid":"{{id}}"}""", skipInputValidation: true); break;
            default: RowJson.ElementOf(value.ToJson(isCanonical ? CanonicalMode : RelaxedMode)).WriteTo(json); break;
        }
    }
}
