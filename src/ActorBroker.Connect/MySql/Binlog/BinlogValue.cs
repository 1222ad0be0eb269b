using System.Globalization;
using System.Net;
using ActorBroker.Connect.Capture;

namespace ActorBroker.Connect.MySql.Binlog;

/// <summary>Converts a value of a row event to the text that <see cref="ValueText"/> reads. A snapshot gives the same text.</summary>
internal static class BinlogValue
{
    public static string Read(ref EventReader reader, BinlogColumn column) => column.Type switch
    {
        FieldType.Tiny => Integer(ref reader, 1, column.IsUnsigned),
        FieldType.Short => Integer(ref reader, 2, column.IsUnsigned),
        FieldType.Int24 => Integer(ref reader, 3, column.IsUnsigned),
        FieldType.Long => Integer(ref reader, 4, column.IsUnsigned),
        FieldType.LongLong => Integer(ref reader, 8, column.IsUnsigned),
        FieldType.Float => TextOf(BitConverter.Int32BitsToSingle((int)reader.LittleEndian(4))),
        FieldType.Double => TextOf(BitConverter.Int64BitsToDouble(reader.LittleEndian(8))),
        FieldType.Decimal => BinaryDecimal.Read(ref reader, column.Length, column.Scale),
        FieldType.Bit when column.Length == 1 => reader.Byte() == 0 ? "f" : "t",
        FieldType.Bit => TextOf((ulong)reader.BigEndian((column.Length + 7) / 8)),
        FieldType.Year => TextOf(reader.Byte() is > 0 and var year ? 1900 + year : 0),
        FieldType.Date => BinaryTime.Date(ref reader),
        FieldType.DateTime => BinaryTime.DateTime(ref reader, column.Scale),
        FieldType.Timestamp => BinaryTime.Timestamp(ref reader, column.Scale),
        FieldType.Time => BinaryTime.Time(ref reader, column.Scale),
        FieldType.Enum => reader.LittleEndian(column.Length) is > 0 and var number ? Label(column, number - 1) : "",
        FieldType.Set => Members(column, (ulong)reader.LittleEndian(column.Length)),
        FieldType.Json => BinaryJson.ToText(reader.Bytes(reader.LittleEndian(column.Length))),
        FieldType.Varchar or FieldType.Char => String(reader.Bytes(reader.LittleEndian(column.Length > 255 ? 2 : 1)), column),
        _ => String(reader.Bytes(reader.LittleEndian(column.Length)), column),
    };

    public static string TextOf<T>(T number)
        where T : IFormattable => number.ToString(null, CultureInfo.InvariantCulture);

    public static string TextOf(ReadOnlySpan<byte> bytes) => $"\\x{Convert.ToHexStringLower(bytes)}";

    private static string Integer(ref EventReader reader, int size, bool isUnsigned)
    {
        var (value, unused) = (reader.LittleEndian(size), 64 - (8 * size));
        return isUnsigned ? TextOf((ulong)value) : TextOf(value << unused >> unused);
    }

    private static string String(ReadOnlySpan<byte> bytes, BinlogColumn column)
    {
        if (!column.IsBinary) return column.Charset.Decode(bytes);
        if (column.Type != FieldType.Char) return TextOf(bytes);

        // The server logs a BINARY without its trailing zeros.
        if (bytes.Length < column.Length) bytes = (byte[])[.. bytes, .. new byte[column.Length - bytes.Length]];
        return (column.DeclaredType, bytes.Length) switch
        {
            ("uuid", 16) => new Guid(bytes, bigEndian: true).ToString(),
            ("inet6", 16) or ("inet4", 4) => new IPAddress(bytes).ToString(),
            _ => TextOf(bytes),
        };
    }

    private static string Label(BinlogColumn column, long index) => index < column.Labels.Length
        ? column.Charset.Decode(column.Labels[index])
        : throw EventReader.Malformed($"the column {column.Name} has no label {index + 1}");

    /// <summary>The server writes no comma after an empty first member.</summary>
    private static string Members(BinlogColumn column, ulong bits) => string
        .Join(',', Enumerable.Range(0, 64).Where(index => ((bits >> index) & 1) != 0).Select(index => Label(column, index))).TrimStart(',');
}
