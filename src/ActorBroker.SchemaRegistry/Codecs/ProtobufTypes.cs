using System.Buffers.Binary;
using System.Globalization;
using ActorBroker.Registry.Rows;
using ProtoType = Google.Protobuf.Reflection.FieldDescriptorProto.Type;

namespace ActorBroker.Registry.Codecs;

/// <summary>Protobuf's scalars, and the well-known messages that stand for types of the row model.</summary>
internal static class ProtobufTypes
{
    private const long NanosecondsPerSecond = 1_000_000_000;
    private static readonly Codec Varint = Codec.Scalar(DataKind.Int64, bytes => (long)bytes.Varint(), (to, n) => to.Varint((ulong)n));
    private static readonly Codec Fixed32 = Codec.Scalar<long>(
        DataKind.Int64,
        bytes => BinaryPrimitives.ReadInt32LittleEndian(bytes.Take(sizeof(int)).Span),
        (output, number) => BinaryPrimitives.WriteInt32LittleEndian(output.Next(sizeof(int)), (int)number));

    private static readonly Codec Fixed64 = Codec.Scalar(
        DataKind.Int64,
        bytes => BinaryPrimitives.ReadInt64LittleEndian(bytes.Take(sizeof(long)).Span),
        (output, number) => BinaryPrimitives.WriteInt64LittleEndian(output.Next(sizeof(long)), number));

    private static readonly LogicalType Int32 =
        new(
            DataType.Of(DataKind.Int32), raw => (long)(int)(long)raw,
            value => LogicalType.InRange((long)value, int.MinValue, int.MaxValue));

    private static readonly LogicalType UInt32 =
        new(DataType.Of(DataKind.Int64), raw => (long)(uint)(long)raw, value => LogicalType.InRange((long)value, 0, uint.MaxValue));

    private static readonly LogicalType UInt64 = new(
        DataType.Decimal(20, 0),
        raw => DecimalValue.Of((ulong)(long)raw, 0),
        value => ulong.TryParse(value.ToString(), NumberStyles.Float, CultureInfo.InvariantCulture, out var number)
            ? (long)number
            : throw new FormatException($"{value} is not an integer from 0 to {ulong.MaxValue}"));

    public static (WireType Wire, Codec Codec) Scalar(ProtoType type) => type switch
    {
        ProtoType.TypeBool => (WireType.Varint, AvroCodecs.Primitives["boolean"]),
        ProtoType.TypeInt32 => (WireType.Varint, Varint.As(Int32)),
        ProtoType.TypeInt64 => (WireType.Varint, Varint),
        ProtoType.TypeUint32 => (WireType.Varint, Varint.As(UInt32)),
        ProtoType.TypeUint64 => (WireType.Varint, Varint.As(UInt64)),
        ProtoType.TypeSint32 => (WireType.Varint, AvroCodecs.Primitives["int"]),
        ProtoType.TypeSint64 => (WireType.Varint, AvroCodecs.Primitives["long"]),
        ProtoType.TypeSfixed32 => (WireType.Fixed32, Fixed32.As(Int32)),
        ProtoType.TypeFixed32 => (WireType.Fixed32, Fixed32.As(UInt32)),
        ProtoType.TypeFloat => (WireType.Fixed32, AvroCodecs.Primitives["float"]),
        ProtoType.TypeSfixed64 => (WireType.Fixed64, Fixed64),
        ProtoType.TypeFixed64 => (WireType.Fixed64, Fixed64.As(UInt64)),
        ProtoType.TypeDouble => (WireType.Fixed64, AvroCodecs.Primitives["double"]),
        ProtoType.TypeString =>
            (WireType.Sized, Codec.Scalar(DataKind.String, from => from.Text(from.Length), (to, text) => to.Text(text))),
        ProtoType.TypeBytes =>
            (WireType.Sized, Codec.Scalar(DataKind.Bytes, from => from.Take(from.Length).ToArray(), (to, bytes) => to.Bytes(bytes))),
        _ => throw new FormatException("Protobuf groups are not supported: use a nested message"),
    };

    /// <summary>Enums are open: a number without a name is read and written as its digits.</summary>
    public static Codec Enum(IReadOnlyList<(string Name, int Number)> symbols)
    {
        var names = symbols.DistinctBy(each => each.Number).ToDictionary(each => each.Number, each => each.Name);
        var numbers = symbols.DistinctBy(each => each.Name).ToDictionary();
        return Varint.As(new(
            DataType.Of(DataKind.String),
            raw => names.GetValueOrDefault((int)(long)raw) ?? ((long)raw).ToString(CultureInfo.InvariantCulture),
            name => numbers.TryGetValue((string)name, out var number)
                || int.TryParse((string)name, CultureInfo.InvariantCulture, out number)
                ? (long)number
                : throw new FormatException($"{TypeMismatch.Excerpt((string)name)} is none of {string.Join(", ", numbers.Keys)}")));
    }

    /// <summary>A message with one field, as that field's value.</summary>
    public static Codec Unwrapped(Codec message) => new(
        message.Type.Fields[0].Type,
        (bytes, budget) => ((object?[])message.Read(bytes, budget)!)[0],
        (output, value) => message.Write(output, new[] { value }))
    {
        WriteNull = message.Type.Fields[0].Type.IsNullable ? (_ => { }) : null,
    };

    /// <returns>Null for any other message.</returns>
    public static Codec? WellKnown(string name, IReadOnlyDictionary<string, string> parameters) => name switch
    {
        ".google.protobuf.Timestamp" => Timestamp(isUtc: !parameters.ContainsKey(LogicalType.TypeProperty)),
        ".google.type.Date" => Message<DateOnly>(
            DataType.Of(DataKind.Date),
            [ProtoType.TypeInt64, ProtoType.TypeInt64, ProtoType.TypeInt64],
            row => (DateOnly)RowJson.Parse(DataType.Of(DataKind.Date), $"{row[0]:D4}-{row[1]:D2}-{row[2]:D2}"),
            date => [(long)date.Year, (long)date.Month, (long)date.Day]),
        ".google.type.TimeOfDay" => Message<TimeSpan>(
            DataType.Of(DataKind.Time),
            [ProtoType.TypeInt32, ProtoType.TypeInt32, ProtoType.TypeInt32, ProtoType.TypeInt32],
            row => LogicalType.TimeOf(Nanoseconds(((long)row[0] * 3600) + ((long)row[1] * 60) + (long)row[2], (long)row[3])),
            time => [time.Ticks / TimeSpan.TicksPerHour, (long)time.Minutes, (long)time.Seconds, FractionOf(time.Ticks)]),
        ".confluent.type.Decimal" => Decimal(DataType.Decimal(
            LogicalType.NumberOf(parameters.GetValueOrDefault("precision")), LogicalType.NumberOf(parameters.GetValueOrDefault("scale")))),
        _ => null,
    };

    private static Int128 Nanoseconds(Int128 seconds, long fraction) => (seconds * NanosecondsPerSecond) + fraction;

    private static long FractionOf(long ticks) => ticks % TimeSpan.TicksPerSecond * TimeSpan.NanosecondsPerTick;

    private static Codec Timestamp(bool isUtc) => Message<DateTime>(
        DataType.Of(isUtc ? DataKind.TimestampTz : DataKind.Timestamp),
        [ProtoType.TypeInt64, ProtoType.TypeInt64],
        row => LogicalType.TimestampOf(Nanoseconds((long)row[0], (long)row[1]), isUtc),
        time => [new DateTimeOffset(time.Ticks, TimeSpan.Zero).ToUnixTimeSeconds(), FractionOf(time.Ticks)]);

    private static Codec Decimal(DataType type) => Message<DecimalValue>(
        type,
        [ProtoType.TypeBytes, ProtoType.TypeInt64, ProtoType.TypeInt64],
        row => DecimalValue.OfBytes((byte[])row[0], (int)(long)row[2]),
        number =>
        {
            var scale = type.Precision > 0 ? type.Scale : number.Scale;
            return [number.ToBytes(type.Precision, scale), (long)type.Precision, (long)scale];
        });

    private static Codec Message<T>(DataType type, ProtoType[] fields, Func<object[], T> read, Func<T, object[]> write)
        where T : notnull =>
        new ProtobufMessage([.. fields.Select(Scalar).Select((each, i) => new ProtobufField($"{i + 1}", i + 1, each.Wire, each.Codec))])
            .ToCodec("")
            .As(new(type, row => read((object[])row), value => write((T)value)));
}
