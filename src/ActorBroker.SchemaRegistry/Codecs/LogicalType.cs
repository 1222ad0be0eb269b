using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Registry.Codecs;

/// <summary>A row model type that a format stores as a simpler type. Recognizes the type names of Avro, Kafka Connect and
/// Debezium.</summary>
internal sealed record LogicalType(DataType Type, Func<object, object> FromRaw, Func<object, object> ToRaw)
{
    /// <summary>The schema property for types that have no standard name in a format.</summary>
    public const string TypeProperty = "actorbroker.type";

    /// <summary>The schema property with a field's name, where the format does not allow that name.</summary>
    public const string NameProperty = "actorbroker.name";

    public const string Json = "io.debezium.data.Json";
    private const string Connect = "org.apache.kafka.connect.data.";
    private const string Debezium = "io.debezium.time.";
    private const long Milli = 1_000_000, Micro = 1000, Nano = 1;

    /// <summary>Debezium writes PostgreSQL's infinite timestamps as numbers beyond this, in any unit.</summary>
    private const long Infinite = 9_223_372_036_000_000_000;
    private static readonly int EpochDay = DateOnly.FromDateTime(DateTime.UnixEpoch).DayNumber;

    /// <returns>Null if the name is unknown, or is not defined for the raw type. Such values are read as they are stored.</returns>
    public static LogicalType? Find(string? name, DataType raw, int precision = 0, int scale = 0) => (raw.Kind, name) switch
    {
        (DataKind.Int32 or DataKind.Int64, _) => OfInteger(name),
        (DataKind.String, "uuid" or "guid" or "io.debezium.data.Uuid") => OfText(DataKind.Uuid),
        (DataKind.String, "decimal") => OfText(DataKind.Decimal),
        (DataKind.String, "date") => OfText(DataKind.Date),
        (DataKind.String, "local-time") => OfText(DataKind.Time),
        (DataKind.String, "local-date-time") => OfText(DataKind.Timestamp),
        (DataKind.String, "date-time" or Debezium + "ZonedTimestamp") => OfText(DataKind.TimestampTz),
        (DataKind.String, Debezium + "IsoDate") => OfText(DataKind.Date, "Z"),
        (DataKind.String, Debezium + "IsoTime") => OfText(DataKind.Time, "Z"),
        (DataKind.String, Debezium + "IsoTimestamp") => OfText(DataKind.Timestamp, "Z"),
        (DataKind.String, Json) => new(DataType.Of(DataKind.Json), text => ValidJson((string)text), text => text),
        (DataKind.Bytes, "decimal" or Connect + "Decimal") => new(
            DataType.Decimal(precision, scale),
            bytes => DecimalValue.OfBytes((byte[])bytes, scale),
            value => ((DecimalValue)value).ToBytes(precision, scale)),
        (DataKind.Bytes, "uuid") => new(
            DataType.Of(DataKind.Uuid),
            bytes => bytes is byte[] { Length: 16 } id ? new Guid(id, bigEndian: true) : throw new FormatException("a UUID has 16 bytes"),
            value => ((Guid)value).ToByteArray(bigEndian: true)),
        (DataKind.Row, "io.debezium.data.VariableScaleDecimal") when raw.Fields is [{ Name: "scale" }, { Name: "value" }] => new(
            DataType.Of(DataKind.Decimal),
            row => row is object[] and [long digits, byte[] bytes]
                ? DecimalValue.OfBytes(bytes, (int)digits)
                : throw TypeMismatch.Null(raw),
            value => new object[] { (long)((DecimalValue)value).Scale, ((DecimalValue)value).ToBytes(0, ((DecimalValue)value).Scale) }),
        _ => null,
    };

    /// <param name="parameters">The parameters of a Kafka Connect schema.</param>
    public static LogicalType? Find(string? name, DataType raw, JsonObject? parameters) =>
        Find(name, raw, NumberOf(parameters?["connect.decimal.precision"]), NumberOf(parameters?["scale"]));

    /// <returns>0 if the property is absent.</returns>
    public static int NumberOf(object? property) =>
        int.TryParse(property?.ToString(), CultureInfo.InvariantCulture, out var number) ? number : 0;

    /// <summary>A JSON object, stored as an array of rows with a key and a value.</summary>
    public static LogicalType Map(DataType key, DataType value) => new(
        DataType.Of(DataKind.Json),
        raw =>
        {
            OrderedDictionary<string, object?> map = [];
            foreach (var entry in ((object[])raw).Cast<object?[]>()) map[RowJson.ToText(key, entry[0]) ?? ""] = entry[1];
            return RowJson.ToJson(DataType.Row("", map.Keys.Select(name => new DataField(name, value))), map.Values.ToArray());
        },
        json => RowJson.ElementOf((string)json) is { ValueKind: JsonValueKind.Object } map
            ? map.EnumerateObject()
                .Select(entry => new[] { RowJson.Parse(key, entry.Name), RowJson.Read(value, entry.Value, isInput: true) })
                .ToArray<object>()
            : throw new FormatException($"{TypeMismatch.Excerpt((string)json)} is not a map: use a JSON object"));

    public static DateTime TimestampOf(Int128 nanoseconds, bool isUtc)
    {
        var ticks = (nanoseconds / TimeSpan.NanosecondsPerTick) + DateTime.UnixEpoch.Ticks;
        return ticks >= 0 && ticks <= DateTime.MaxValue.Ticks ? IsoTime.OfTicks((long)ticks, isUtc) : throw OutOfRange();
    }

    public static TimeSpan TimeOf(Int128 nanoseconds) =>
        nanoseconds >= 0 && nanoseconds / TimeSpan.NanosecondsPerTick is var ticks && ticks <= TimeSpan.TicksPerDay
            ? new TimeSpan((long)ticks)
            : throw new FormatException("the time is outside 00:00 to 24:00");

    private static LogicalType? OfInteger(string? name) => name switch
    {
        "int8" or "int16" => new(DataType.Of(DataKind.Int16), raw => InRange((long)raw, short.MinValue, short.MaxValue), value => value),
        "date" or Connect + "Date" or Debezium + "Date" => new(
            DataType.Of(DataKind.Date),
            raw => (long)raw + EpochDay is >= 0 and var day && day <= DateOnly.MaxValue.DayNumber
                ? DateOnly.FromDayNumber((int)day)
                : throw OutOfRange(),
            value => (long)(((DateOnly)value).DayNumber - EpochDay)),
        "time-millis" or Connect + "Time" or Debezium + "Time" => Time(Milli),
        "time-micros" or Debezium + "MicroTime" => Time(Micro),
        Debezium + "NanoTime" => Time(Nano),
        "timestamp-millis" or Connect + "Timestamp" => Timestamp(Milli, isUtc: true),
        "timestamp-micros" => Timestamp(Micro, isUtc: true),
        "timestamp-nanos" => Timestamp(Nano, isUtc: true),
        "local-timestamp-millis" or Debezium + "Timestamp" => Timestamp(Milli, isUtc: false),
        "local-timestamp-micros" or Debezium + "MicroTimestamp" => Timestamp(Micro, isUtc: false),
        "local-timestamp-nanos" or Debezium + "NanoTimestamp" => Timestamp(Nano, isUtc: false),
        _ => null,
    };

    public static long InRange(long value, long min, long max) =>
        value >= min && value <= max ? value : throw new FormatException($"{value} is outside the range {min} to {max}");

    private static LogicalType Time(long unit) => new(
        DataType.Of(DataKind.Time),
        raw => TimeOf((Int128)(long)raw * unit),
        value => ((TimeSpan)value).Ticks * TimeSpan.NanosecondsPerTick / unit);

    private static LogicalType Timestamp(long unit, bool isUtc) => new(
        DataType.Of(isUtc ? DataKind.TimestampTz : DataKind.Timestamp),
        raw => (long)raw switch
        {
            > Infinite => IsoTime.OfTicks(DateTime.MaxValue.Ticks, isUtc),
            < -Infinite => IsoTime.OfTicks(0, isUtc),
            var units => TimestampOf((Int128)units * unit, isUtc),
        },
        value =>
        {
            const long Tick = TimeSpan.NanosecondsPerTick;
            var ticks = ((DateTime)value).Ticks - DateTime.UnixEpoch.Ticks;
            return unit > Tick ? ticks / (unit / Tick) : InRange(ticks, long.MinValue / Tick, long.MaxValue / Tick) * Tick;
        });

    private static LogicalType OfText(DataKind kind, string suffix = "")
    {
        var (type, trimmed) = (DataType.Of(kind), suffix.ToCharArray());
        return new(type, raw => RowJson.Parse(type, ((string)raw).TrimEnd(trimmed)), value => RowJson.ToText(type, value) + suffix);
    }

    private static string ValidJson(string text)
    {
        try
        {
            RowJson.ElementOf(text);
            return text;
        }
        catch (FormatException) when (text.TrimStart() is not ['{' or '[' or '"', ..])
        {
            // Debezium puts its placeholder for an unchanged value here, without quotes.
            return RowJson.ToJson(DataType.Of(DataKind.String), text);
        }
    }

    private static FormatException OutOfRange() => new("the date is outside the years 1 to 9999");
}
