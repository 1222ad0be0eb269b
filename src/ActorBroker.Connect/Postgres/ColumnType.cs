using System.Globalization;
using ActorBroker.Connect.Rows;

namespace ActorBroker.Connect.Postgres;

/// <summary>A PostgreSQL type in the row model. Every type is nullable, because the old row of a change may have only its key.</summary>
/// <param name="Parse">Reads the server's text. Throws <see cref="FormatException"/> if the row model cannot hold the value.</param>
internal sealed record ColumnType(DataType Data, Func<string, object> Parse)
{
    public const uint Bool = 16, Bytea = 17, Int8 = 20, Int2 = 21, Int4 = 23, TextId = 25, Oid = 26, Json = 114, Float4 = 700, Float8 = 701,
        Varchar = 1043, Date = 1082, Time = 1083, Timestamp = 1114, TimestampTz = 1184, TimeTz = 1266, Numeric = 1700,
        Uuid = 2950, Jsonb = 3802;

    public static readonly ColumnType Text = Of(DataKind.String, text => text);

    private const int ModifierOffset = 4;

    /// <summary>The built-in type under any domains, or 0.</summary>
    public uint BaseId { get; init; }

    /// <summary>A composite type can be altered without a sign in the replication stream.</summary>
    public bool HasComposite { get; init; }

    public static ColumnType Of(DataKind kind, Func<string, object> parse) => new(DataType.Of(kind).OrNull(), parse);

    /// <param name="hasBinaryDecimals">Whether the encoding stores a decimal with a fixed scale as an integer, which has no NaN.</param>
    /// <returns>Null if the type has to be looked up.</returns>
    public static ColumnType? BuiltIn(uint id, int modifier, bool hasBinaryDecimals) => id switch
    {
        Bool => Of(DataKind.Boolean, text => text == "t"),
        Int2 => Of(DataKind.Int16, Integer),
        Int4 => Of(DataKind.Int32, Integer),
        Int8 or Oid => Of(DataKind.Int64, Integer),
        Float4 => Of(DataKind.Float32, text => float.Parse(text, CultureInfo.InvariantCulture)),
        Float8 => Of(DataKind.Float64, text => double.Parse(text, CultureInfo.InvariantCulture)),
        Numeric when modifier < ModifierOffset => Of(DataKind.Decimal, text => new DecimalValue(text)),
        Numeric => Decimal(modifier - ModifierOffset, hasBinaryDecimals),
        TextId or Varchar => Text,
        Bytea => Of(DataKind.Bytes, ValueText.Bytes),
        Date => Of(DataKind.Date, text => DateOnly.FromDateTime(ValueText.Timestamp(text, isUtc: false))),
        Time => Of(DataKind.Time, text => ValueText.Time(text)),
        TimeTz => Of(DataKind.String, text => text is [.., '+' or '-', _, _] ? $"{text}:00" : text),
        Timestamp => Of(DataKind.Timestamp, text => ValueText.Timestamp(text, isUtc: false)),
        TimestampTz => Of(DataKind.TimestampTz, text => ValueText.Timestamp(text, isUtc: true)),
        Uuid => Of(DataKind.Uuid, text => Guid.Parse(text)),
        Json => Of(DataKind.Json, ValueText.OneLine),
        Jsonb => Of(DataKind.Json, text => text),
        _ => null,
    };

    /// <summary>Parses a value, or leaves it as text and says why.</summary>
    public object ParseOrKeep(string text, out string? problem)
    {
        problem = null;
        try
        {
            return Parse(text);
        }
        catch (Exception cause) when (cause is FormatException or OverflowException)
        {
            // The parsers of .NET quote their input, which may be a masked attribute.
            problem = HasComposite ? "the value does not fit the attributes that its type has now" : cause.Message;
            return text;
        }
    }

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
