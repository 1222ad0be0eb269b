using System.Globalization;
using System.Text;
using System.Text.Json;
using ActorBroker.Connect.Capture;
using ActorBroker.Connect.Verification;
using MongoDB.Bson;
using MongoDB.Bson.IO;
using MongoDB.Bson.Serialization;

namespace ActorBroker.Connect.MongoDb;

/// <summary>Decodes a document with MongoDB's driver, so that a comparison does not repeat a mistake of the connector's reader.</summary>
internal static class DriverValues
{
    private static readonly CultureInfo Invariant = CultureInfo.InvariantCulture;
    private static readonly BsonBinaryReaderSettings Exact = new()
    {
        FixOldBinarySubTypeOnInput = false,
        FixOldDateTimeMaxValueOnInput = false,
        MaxDocumentSize = int.MaxValue,
    };

    /// <summary>Keeps each text of a row that has the driver's value, because a value has several spellings. Replaces the others.</summary>
    /// <param name="isWhole">Whether the row has the whole document, in canonical Extended JSON.</param>
    public static string?[] OriginalsOf(SourceTable table, RawDocument raw, string?[] row, bool isWhole)
    {
        try
        {
            using var reader = new BsonBinaryReader(raw.OpenStream(), Exact);
            var document = BsonSerializer.Deserialize<BsonDocument>(reader);
            return [.. table.Columns.Zip(row, (column, text) =>
                OriginalOf(column, isWhole && !column.IsKey ? document : document.GetValue(column.Name, BsonNull.Value), text, isWhole))];
        }
        catch (Exception cause) when (cause is FormatException or ArgumentException or InvalidOperationException or BsonException)
        {
            // The server stores some documents that the driver refuses, such as those with a field twice or a DBPointer.
            return row;
        }
    }

    private static string? OriginalOf(SourceColumn column, BsonValue value, string? text, bool isWhole)
    {
        if (value.IsBsonNull && !column.IsKey) return null;
        var type = isWhole ? FieldType.Json : (FieldType)column.TypeId;
        if (text is not null && type != FieldType.Json && IsScalar(text, value)) return text;
        var json = value.ToJson(new() { OutputMode = isWhole ? JsonOutputMode.CanonicalExtendedJson : JsonOutputMode.RelaxedExtendedJson });
        return text is not null && type is FieldType.Json or FieldType.AnyText && AreEqual(Parse(text), Parse(json)) ? text : json;

        static JsonElement Parse(string json) => CanonicalText.Parse(Encoding.UTF8.GetBytes(json)) ?? default;
    }

    private static bool IsScalar(string text, BsonValue value) => value switch
    {
        BsonString or BsonObjectId or BsonInt32 or BsonInt64 => text == value.ToString(),
        BsonBoolean flag => flag.Value ? text is "t" or "true" : text is "f" or "false",
        BsonDouble number => double.TryParse(text, Invariant, out var parsed) && parsed.Equals(number.Value),
        BsonDecimal128 number => CanonicalText.OfNumber(text) == CanonicalText.OfNumber(number.ToString()),
        BsonDateTime time =>
            DateTimeOffset.TryParse(text, Invariant, out var at) && at.ToUnixTimeMilliseconds() == time.MillisecondsSinceEpoch,
        BsonBinaryData { SubType: BsonBinarySubType.UuidStandard } id => text == $"{new Guid(id.Bytes, bigEndian: true)}",
        BsonBinaryData { SubType: BsonBinarySubType.Binary } binary => text == $"\\x{BsonUtils.ToHexString(binary.Bytes)}",
        _ => false,
    };

    private static bool AreEqual(JsonElement own, JsonElement driver) => own.ValueKind == driver.ValueKind && driver.ValueKind switch
    {
        JsonValueKind.Object => own.GetPropertyCount() == driver.GetPropertyCount()
            && !own.EnumerateObject().Zip(driver.EnumerateObject(), AreEqual).Contains(false),
        JsonValueKind.Array => own.GetArrayLength() == driver.GetArrayLength()
            && !own.EnumerateArray().Zip(driver.EnumerateArray(), AreEqual).Contains(false),
        JsonValueKind.Number when !driver.TryGetInt64(out _) => AreEqualDoubles(own, driver),
        _ => $"{own}" == $"{driver}",
    };

    private static bool AreEqual(JsonProperty own, JsonProperty driver) => own.Name == driver.Name
        && (AreEqual(own.Value, driver.Value) || (own.Name == "$numberDouble" && AreEqualDoubles(own.Value, driver.Value)));

    /// <summary>The driver prints 17 digits, and reads -0.0 as 0.0.</summary>
    private static bool AreEqualDoubles(JsonElement own, JsonElement driver) =>
        double.TryParse($"{own}", Invariant, out var one) && double.TryParse($"{driver}", Invariant, out var other) && one == other;
}
