using ActorBroker.Registry.Rows;
using Parquet.Meta;
using Parquet.Schema;
using Leaf = Parquet.Schema.DataField;

namespace ActorBroker.Connect.Columnar;

/// <summary>Maps columns to Parquet as Iceberg specifies. Parquet.Net is given only the physical types. The logical types and field IDs are
/// written directly into the footer.</summary>
/// <remarks>Text can therefore be passed as UTF-8 bytes and times as microseconds, without conversion. Structs and lists also get field
/// IDs, which Parquet.Net cannot write itself.</remarks>
internal static class ParquetTypes
{
    /// <param name="hasFixedLengthDecimals">Whether decimals of up to 18 digits are byte arrays too, instead of integers.</param>
    public static Field PhysicalField(Column column, bool hasFixedLengthDecimals) => column.Type switch
    {
        { Kind: DataKind.Row } =>
            new StructField(column.Name, [.. column.Children.Select(child => PhysicalField(child, hasFixedLengthDecimals))]),
        { Kind: DataKind.Array } => new ListField(column.Name, PhysicalField(column.Children[0], hasFixedLengthDecimals)),
        { Kind: DataKind.Decimal } number when hasFixedLengthDecimals || number.Precision > 18 =>
            new BigDecimalDataField(column.Name, number.Precision, number.Scale, true),
        var scalar => new Leaf(column.Name, PhysicalType(scalar), isNullable: true, isArray: false),
    };

    /// <summary>Annotates the elements from <paramref name="at"/> on, which are in depth-first order.</summary>
    public static void Annotate(IEnumerable<Column> columns, List<SchemaElement> elements, ref int at)
    {
        foreach (var column in columns)
        {
            var element = elements[at];
            at += column.Type.Kind == DataKind.Array ? 2 : 1;
            if (column.Id > 0) element.FieldId = column.Id;
            if (column.Children.Count == 0) (element.LogicalType, element.ConvertedType) = LogicalTypeOf(column.Type);
            if (column.Type.Kind == DataKind.Decimal) (element.Precision, element.Scale) = (column.Type.Precision, column.Type.Scale);
            Annotate(column.Children, elements, ref at);
        }
    }

    /// <summary>Removes the logical types from a file's schema, so that Parquet.Net reads the values as their physical types.</summary>
    public static void RemoveAnnotations(List<SchemaElement> elements)
    {
        foreach (var element in elements.Where(element => element.Type is not (null or Parquet.Meta.Type.FIXED_LEN_BYTE_ARRAY)))
        {
            (element.LogicalType, element.ConvertedType) = (null, null);
        }
    }

    private static System.Type PhysicalType(DataType type) => type.Kind switch
    {
        DataKind.Boolean => typeof(bool),
        DataKind.Int32 or DataKind.Date => typeof(int),
        DataKind.Decimal when type.Precision <= 9 => typeof(int),
        DataKind.Float32 => typeof(float),
        DataKind.Float64 => typeof(double),
        DataKind.String or DataKind.Bytes => typeof(byte[]),
        DataKind.Uuid => typeof(Guid),
        _ => typeof(long),
    };

    private static (LogicalType?, ConvertedType?) LogicalTypeOf(DataType type) => type.Kind switch
    {
        DataKind.String => (new() { STRING = new() }, ConvertedType.UTF8),
        DataKind.Uuid => (new() { UUID = new() }, null),
        DataKind.Date => (new() { DATE = new() }, ConvertedType.DATE),
        DataKind.Time => (new() { TIME = new() { Unit = new() { MICROS = new() } } }, ConvertedType.TIME_MICROS),
        DataKind.Timestamp or DataKind.TimestampTz => (
            new() { TIMESTAMP = new() { IsAdjustedToUTC = type.Kind == DataKind.TimestampTz, Unit = new() { MICROS = new() } } },
            ConvertedType.TIMESTAMP_MICROS),
        DataKind.Decimal => (new() { DECIMAL = new() { Precision = type.Precision, Scale = type.Scale } }, ConvertedType.DECIMAL),
        _ => (null, null),
    };
}
