using System.Globalization;
using System.Text.Json.Serialization;
using ActorBroker.Connect.Capture;
using ActorBroker.Connect.MySql.Binlog;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect.MySql;

/// <summary>The numbers are stored in offsets.</summary>
internal enum ValueKind
{
    Text = 1, Bytes = 2, Boolean = 3, Int16 = 4, Int32 = 5, Int64 = 6, Decimal = 7, Float = 8, Double = 9, Date = 10, DateTime = 11,
    Timestamp = 12, Json = 13, Uuid = 14,
}

/// <summary>The type of a column in records. The catalog and a table map must give a column the same one.</summary>
internal readonly record struct ColumnFormat(ValueKind Kind, int Precision = 0, int Scale = 0)
{
    private static readonly ColumnFormat UInt64 = new(ValueKind.Decimal, 20);

    [JsonIgnore]
    public bool HasDate => Kind is ValueKind.Date or ValueKind.DateTime or ValueKind.Timestamp;

    public static ColumnFormat Of(BinlogColumn column) => Of(
        column.Type switch
        {
            FieldType.Tiny or FieldType.Year => "tinyint",
            FieldType.Short => "smallint",
            FieldType.Int24 => "mediumint",
            FieldType.Long => "int",
            FieldType.LongLong => "bigint",
            FieldType.Char when column.IsBinary && (column.DeclaredType, column.Length) is ("uuid" or "inet6", 16) or ("inet4", 4) =>
                column.DeclaredType!,
            FieldType.Char or FieldType.Varchar or FieldType.Blob => column.IsBinary ? "blob" : "text",
            var named => named.ToString().ToLowerInvariant(),
        },
        column.IsUnsigned, column.Length, column.Scale)!.Value;

    /// <param name="type">The catalog's <c>DATA_TYPE</c>.</param>
    /// <returns>Null if the type is not supported.</returns>
    public static ColumnFormat? Of(string type, bool isUnsigned, int precision, int scale) => type switch
    {
        "tinyint" or "year" => new(ValueKind.Int16),
        "smallint" => new(isUnsigned ? ValueKind.Int32 : ValueKind.Int16),
        "mediumint" => new(ValueKind.Int32),
        "int" => new(isUnsigned ? ValueKind.Int64 : ValueKind.Int32),
        "bigint" => isUnsigned ? UInt64 : new(ValueKind.Int64),
        "bit" => precision == 64 ? UInt64 : new(precision == 1 ? ValueKind.Boolean : ValueKind.Int64),
        "decimal" => new(ValueKind.Decimal, precision, scale),
        "float" => new(ValueKind.Float),
        "double" => new(ValueKind.Double),
        "date" => new(ValueKind.Date),
        "datetime" => new(ValueKind.DateTime),
        "timestamp" => new(ValueKind.Timestamp),
        "json" => new(ValueKind.Json),
        "uuid" => new(ValueKind.Uuid),

        // A TIME is a duration of up to 838 hours either way, which a time of day cannot hold.
        "char" or "varchar" or "tinytext" or "text" or "mediumtext" or "longtext" or "enum" or "set" or "time" or "inet4" or "inet6" =>
            new(ValueKind.Text),
        "binary" or "varbinary" or "tinyblob" or "blob" or "mediumblob" or "longblob" or "vector" or "geometry" or "point" or "linestring"
            or "polygon" or "multipoint" or "multilinestring" or "multipolygon" or "geometrycollection" or "geomcollection" =>
            new(ValueKind.Bytes),
        _ => null,
    };

    public ColumnType ToType() => Kind switch
    {
        ValueKind.Bytes => ColumnType.Of(DataKind.Bytes, ValueText.Bytes),
        ValueKind.Boolean => ColumnType.Of(DataKind.Boolean, text => text == "t"),
        ValueKind.Int16 => ColumnType.Of(DataKind.Int16, Integer),
        ValueKind.Int32 => ColumnType.Of(DataKind.Int32, Integer),
        ValueKind.Int64 => ColumnType.Of(DataKind.Int64, Integer),
        ValueKind.Decimal => new(DataType.Decimal(Precision, Scale).OrNull(), text => new DecimalValue(text)),
        ValueKind.Float => ColumnType.Of(DataKind.Float32, text => float.Parse(text, CultureInfo.InvariantCulture)),
        ValueKind.Double => ColumnType.Of(DataKind.Float64, text => double.Parse(text, CultureInfo.InvariantCulture)),
        ValueKind.Date => ColumnType.Of(DataKind.Date, text => DateOnly.FromDateTime(ValueText.Timestamp(text, isUtc: false))),
        ValueKind.DateTime => ColumnType.Of(DataKind.Timestamp, text => ValueText.Timestamp(text, isUtc: false)),
        ValueKind.Timestamp => ColumnType.Of(DataKind.TimestampTz, text => ValueText.Timestamp(text, isUtc: true)),
        ValueKind.Json => ColumnType.Of(DataKind.Json, text => text),
        ValueKind.Uuid => ColumnType.Of(DataKind.Uuid, text => Guid.Parse(text)),
        _ => ColumnType.Text,
    };

    private static Func<string, object> Integer => text => long.Parse(text, CultureInfo.InvariantCulture);
}
