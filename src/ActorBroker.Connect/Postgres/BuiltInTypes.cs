using System.Globalization;
using ActorBroker.Connect.Capture;
using ActorBroker.Registry.Rows;
using static ActorBroker.Connect.Capture.ColumnType;

namespace ActorBroker.Connect.Postgres;

/// <summary>The OIDs of the types that PostgreSQL has built in, and their row types.</summary>
internal static class BuiltInTypes
{
    public const uint Bool = 16, Bytea = 17, Int8 = 20, Int2 = 21, Int4 = 23, TextId = 25, Oid = 26, Json = 114, Float4 = 700, Float8 = 701,
        Varchar = 1043, Date = 1082, Time = 1083, Timestamp = 1114, TimestampTz = 1184, TimeTz = 1266, Numeric = 1700,
        Uuid = 2950, Jsonb = 3802;

    private const int ModifierOffset = 4;

    /// <param name="hasBinaryDecimals">Whether the encoding stores a decimal with a fixed scale as an integer, which has no NaN.</param>
    /// <returns>Null if the type has to be looked up.</returns>
    public static ColumnType? Find(uint id, int modifier, bool hasBinaryDecimals) => id switch
    {
        Bool => Of(DataKind.Boolean, text => text == "t"),
        Int2 => Of(DataKind.Int16, Integer),
        Int4 => Of(DataKind.Int32, Integer),
        Int8 or Oid => Of(DataKind.Int64, Integer),
        Float4 => Of(DataKind.Float32, text => float.Parse(text, CultureInfo.InvariantCulture)),
        Float8 => Of(DataKind.Float64, text => double.Parse(text, CultureInfo.InvariantCulture)),
        Numeric when modifier < ModifierOffset => Of(DataKind.Decimal, text => new DecimalValue(text)),
        Numeric => Decimal(modifier - ModifierOffset, hasBinaryDecimals),
        TextId or Varchar => ColumnType.Text,
        Bytea => Of(DataKind.Bytes, ValueText.Bytes),
        Date => Of(DataKind.Date, text => DateOnly.FromDateTime(ValueText.Timestamp(text, isUtc: false))),
        Time => Of(DataKind.Time, text => ValueText.Time(text)),
        TimeTz => Of(DataKind.String, text => text is [.., '+' or '-', _, _] ? $"{text}:00" : text) with
        {
            Conversion = ConversionSql.TimeTz,
        },
        Timestamp => Of(DataKind.Timestamp, text => ValueText.Timestamp(text, isUtc: false)),
        TimestampTz => Of(DataKind.TimestampTz, text => ValueText.Timestamp(text, isUtc: true)),
        Uuid => Of(DataKind.Uuid, text => Guid.Parse(text)),
        Json => Of(DataKind.Json, ValueText.OneLine),
        Jsonb => Of(DataKind.Json, text => text),
        _ => null,
    };

    private static Func<string, object> Integer => text => long.Parse(text, CultureInfo.InvariantCulture);

    /// <param name="modifier">The precision in the upper half, and the scale as a signed number of 11 bits.</param>
    private static ColumnType Decimal(int modifier, bool isBinary)
    {
        var type = DataType.Decimal(modifier >> 16, modifier << 21 >> 21);
        return new(type.OrNull(), text => isBinary && type.Precision > 0 && text == "NaN"
            ? throw new FormatException($"NaN does not fit {type}")
            : new DecimalValue(text));
    }
}
