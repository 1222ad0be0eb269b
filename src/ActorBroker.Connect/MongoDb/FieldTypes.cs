using System.Globalization;
using ActorBroker.Connect.Capture;
using ActorBroker.Registry.Rows;
using MongoDB.Bson;

namespace ActorBroker.Connect.MongoDb;

/// <summary>The type of the column that holds a field of a collection's documents. The numbers are stored in the offsets.</summary>
internal enum FieldType
{
    /// <summary>The first three each hold the values of the earlier ones.</summary>
    Integer = 1,
    Real = 2,
    Exact = 3,
    Text = 4,
    ObjectId = 5,
    Flag = 6,
    Date = 7,
    Binary = 8,
    Uuid = 9,

    /// <summary>Any value, as relaxed Extended JSON.</summary>
    Json = 10,

    /// <summary>Any value, as text: a column that the settings mask, or list in <c>text-columns</c>.</summary>
    AnyText = 11,
}

/// <summary>Maps BSON values to columns without losing a digit or a character.</summary>
internal static class FieldTypes
{
    private const long ExactDoubleMax = 1L << 53;
    private static readonly CultureInfo Invariant = CultureInfo.InvariantCulture;

    /// <summary>The narrowest type that holds a value and those of the current type.</summary>
    /// <param name="current">Null if the field has had no value.</param>
    public static FieldType Widen(FieldType? current, RawField field)
    {
        var own = field.Type switch
        {
            BsonType.String => FieldType.Text,
            BsonType.Document or BsonType.Array => FieldType.Json,
            _ => TypeOf(field.ToValue()),
        };
        if (current is not { } type || type == own) return own;
        if (type > FieldType.Exact || own > FieldType.Exact) return FieldType.Json;
        var isRounded = own == FieldType.Integer && field.ToValue().ToInt64() is > ExactDoubleMax or < -ExactDoubleMax;
        return isRounded ? FieldType.Exact : type > own ? type : own;
    }

    /// <param name="isKey">A key of several types is the text of its JSON, so that no sink takes 1 and "1" for the same.</param>
    public static ColumnType ColumnOf(FieldType type, bool isKey) => type switch
    {
        FieldType.Integer => ColumnType.Of(DataKind.Int64, text => long.Parse(text, Invariant)),
        FieldType.Real => ColumnType.Of(DataKind.Float64, text => double.Parse(text, Invariant)),
        FieldType.Exact => ColumnType.Of(DataKind.Decimal, text => DecimalValue.Parse(text)),
        FieldType.Flag => ColumnType.Of(DataKind.Boolean, text => text == "t"),
        FieldType.Date => ColumnType.Of(DataKind.TimestampTz, text => ValueText.Timestamp(text, isUtc: true)),
        FieldType.Binary => ColumnType.Of(DataKind.Bytes, ValueText.Bytes),
        FieldType.Uuid => ColumnType.Of(DataKind.Uuid, text => Guid.Parse(text)),
        FieldType.Json when !isKey => ColumnType.Of(DataKind.Json, text => text),
        _ => ColumnType.Text,
    };

    /// <summary>The text of a value that the type holds, as <see cref="ValueText"/> reads it.</summary>
    public static string TextOf(FieldType type, BsonValue value) => (type == FieldType.AnyText ? TypeOf(value) : type, value) switch
    {
        (FieldType.Json, _) => BsonText.Relaxed(value),
        (_, BsonString text) => text.Value,
        (_, BsonBoolean flag) => type == FieldType.AnyText ? (flag.Value ? "true" : "false") : flag.Value ? "t" : "f",
        (_, BsonDouble number) => number.Value.ToString(Invariant),
        (_, BsonDecimal128 number) => TextOf(number.Value),
        (_, BsonDateTime time) => TextOf(time.ToUniversalTime()),
        (FieldType.Uuid, BsonBinaryData id) => $"{id.ToGuid()}",
        (_, BsonBinaryData binary) => $"\\x{Convert.ToHexStringLower(binary.Bytes)}",
        (_, BsonObjectId id) => id.Value.ToString(),
        _ => value.ToInt64().ToString(Invariant),
    };

    /// <summary>The driver's formatting is slow, so it gets only the numbers that a .NET decimal would not print alike.</summary>
    private static string TextOf(Decimal128 number)
    {
        const int ScaleMax = 28, CoefficientHighBits = 49;
        var (high, low, scale) = (number.GetIEEEHighBits(), number.GetIEEELowBits(), -ExponentOf(number));
        return scale is >= 0 and <= ScaleMax && low != 0 && (high & ((1UL << CoefficientHighBits) - 1)) == 0
            ? new decimal((int)low, (int)(low >> 32), 0, isNegative: (long)high < 0, (byte)scale).ToString(Invariant)
            : DecimalValue.Parse(number.ToString()).Text;
    }

    /// <summary>Cuts the round-trip format, which is much faster than a custom one.</summary>
    private static string TextOf(DateTime time)
    {
        var text = time.ToString("O", Invariant).AsSpan();
        return string.Concat(text[..10], " ", text[11..23].TrimEnd('0').TrimEnd('.'), "+00");
    }

    private static FieldType TypeOf(BsonValue value) => value switch
    {
        BsonString => FieldType.Text,
        BsonInt32 or BsonInt64 => FieldType.Integer,
        BsonDouble => FieldType.Real,
        BsonObjectId => FieldType.ObjectId,
        BsonBoolean => FieldType.Flag,
        BsonDateTime { IsValidDateTime: true } => FieldType.Date,
        BsonDecimal128 number when HasFewDigits(number.Value) => FieldType.Exact,
        BsonBinaryData { SubType: BsonBinarySubType.Binary } => FieldType.Binary,
        BsonBinaryData { SubType: BsonBinarySubType.UuidStandard, Bytes.Length: 16 } => FieldType.Uuid,
        _ => FieldType.Json,
    };

    /// <summary>A decimal of the row model has no exponent, and 1E+6000 would be as many digits.</summary>
    private static bool HasFewDigits(Decimal128 number)
    {
        const int ExponentMax = 999;
        return Math.Abs(ExponentOf(number)) <= ExponentMax || Decimal128.IsNaN(number) || Decimal128.IsInfinity(number);
    }

    /// <summary>The exponent has 14 bits after the sign. If the first two are set, as in NaN and infinity, the result is above
    /// 6,000.</summary>
    private static int ExponentOf(Decimal128 number)
    {
        const int Bias = 6176;
        return ((int)(number.GetIEEEHighBits() >> 49) & 0x3FFF) - Bias;
    }
}
