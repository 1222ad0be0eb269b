using System.Buffers.Binary;
using System.Text;
using System.Text.Json;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Registry.Codecs;

/// <summary>Avro's binary encoding of each of its types.</summary>
internal static class AvroCodecs
{
    public static readonly Codec Null = new(
        DataType.Of(DataKind.String).OrNull(), (_, _) => null, (_, _) => throw new FormatException("the schema allows only null"))
    {
        WriteNull = _ => { },
    };

    public static readonly IReadOnlyDictionary<string, Codec> Primitives = new Dictionary<string, Codec>
    {
        ["null"] = Null,
        ["boolean"] = Codec.Scalar(DataKind.Boolean, bytes => bytes.Varint() != 0, (output, flag) => output.Varint(flag ? 1u : 0)),
        ["int"] = Codec.Scalar(DataKind.Int32, bytes => Int(bytes.ZigZag()), (output, number) => output.ZigZag(Int(number))),
        ["long"] = Codec.Scalar(DataKind.Int64, bytes => bytes.ZigZag(), (output, number) => output.ZigZag(number)),
        ["float"] = Codec.Scalar(
            DataKind.Float32,
            bytes => BinaryPrimitives.ReadSingleLittleEndian(bytes.Take(sizeof(float)).Span),
            (output, number) => BinaryPrimitives.WriteSingleLittleEndian(output.Next(sizeof(float)), number)),
        ["double"] = Codec.Scalar(
            DataKind.Float64,
            bytes => BinaryPrimitives.ReadDoubleLittleEndian(bytes.Take(sizeof(double)).Span),
            (output, number) => BinaryPrimitives.WriteDoubleLittleEndian(output.Next(sizeof(double)), number)),
        ["bytes"] = Codec.Scalar(DataKind.Bytes, bytes => bytes.Take(bytes.ZigZag()).ToArray(), (output, value) =>
        {
            output.ZigZag(value.Length);
            output.Bytes(value);
        }),
        ["string"] = Codec.Scalar(DataKind.String, bytes => bytes.Text(bytes.ZigZag()), (output, text) =>
        {
            output.ZigZag(Encoding.UTF8.GetByteCount(text));
            output.Text(text);
        }),
    };

    /// <param name="isNumber">Whether shorter values are sign-extended.</param>
    public static Codec Fixed(int size, bool isNumber) => Codec.Scalar(DataKind.Bytes, from => from.Take(size).ToArray(), (output, value) =>
    {
        if (isNumber ? value.Length > size : value.Length != size) throw new FormatException($"it has {value.Length} bytes, not {size}");
        output.Next(size - value.Length).Fill(value is [>= 0x80, ..] ? byte.MaxValue : byte.MinValue);
        output.Bytes(value);
    });

    public static Codec Enum(string[] symbols) => Codec.Scalar(
        DataKind.String,
        bytes => Choose(symbols, bytes.ZigZag()),
        (output, symbol) => output.ZigZag(symbols.IndexOf(symbol) is >= 0 and var index
            ? index
            : throw new FormatException($"{TypeMismatch.Excerpt(symbol)} is none of {string.Join(", ", symbols)}")));

    public static Codec Array(Codec item) => new(
        DataType.Array(item.Type),
        (bytes, budget) =>
        {
            budget.Enter();
            List<object?> items = [];
            while (bytes.ZigZag() is not 0 and var count)
            {
                if (count < 0) bytes.ZigZag();    // the block's size, for readers that skip it
                for (; count != 0; count -= Math.Sign(count))
                {
                    budget.Count(1);
                    items.Add(item.Read(bytes, budget));
                }
            }

            return budget.Leave(items.ToArray());
        },
        (output, value) =>
        {
            var items = (object?[])value;
            if (items.Length > 0) output.ZigZag(items.Length);
            foreach (var each in items) item.Put(output, each);
            output.ZigZag(0);
        });

    public static Codec Map(Codec value) => Array(Record("", [new("key", Primitives["string"]), new("value", value)]))
        .As(LogicalType.Map(DataType.Of(DataKind.String), value.Type));

    public static Codec Record(string name, Field[] fields) => new(
        DataType.Row(name, fields.Select(field => new DataField(field.Name, field.Codec.Type))),
        (bytes, budget) =>
        {
            budget.Enter(fields.Length);
            var (values, i) = (new object?[fields.Length], 0);
            try
            {
                for (; i < fields.Length; i++) values[i] = fields[i].Codec.Read(bytes, budget);
                return budget.Leave(values);
            }
            catch (FormatException cause) when (TypeMismatch.IsUnnamed(cause))
            {
                throw TypeMismatch.InField(fields[i].Name, cause);
            }
        },
        (output, value) =>
        {
            var (values, i) = ((object?[])value, 0);
            try
            {
                for (; i < fields.Length; i++)
                {
                    if (values[i] == RowJson.Missing && fields[i].WriteDefault is { } writeDefault) writeDefault(output);
                    else fields[i].Codec.Put(output, values[i]);
                }
            }
            catch (FormatException cause) when (TypeMismatch.IsUnnamed(cause))
            {
                throw TypeMismatch.InField(fields[i].Name, cause);
            }
        });

    /// <summary>A union of one type and null maps to that type, nullable. Any other union maps to the JSON of its branch.</summary>
    public static Codec Union(Codec[] branches)
    {
        var nullAt = branches.IndexOf(Null);
        int[] others = [.. Enumerable.Range(0, branches.Length).Where(index => index != nullAt)];
        var readers = others.Length == 1 ? branches : [.. branches.Select(branch => branch == Null ? Null : Codec.AsJson(() => branch))];
        return new(
            (others.Length == 1 ? branches[others[0]].Type : DataType.Of(DataKind.Json)).OrNull(nullAt >= 0),
            (bytes, budget) => Choose(readers, bytes.ZigZag()).Read(bytes, budget),
            others.Length == 1 ? (output, value) => WriteBranch(output, others[0], value) : WriteFirstThatFits)
        {
            WriteNull = nullAt < 0 ? null : output => output.ZigZag(nullAt),
        };

        void WriteBranch(WireOutput output, int index, object? value)
        {
            output.ZigZag(index);
            branches[index].Put(output, value);
        }

        void WriteFirstThatFits(WireOutput output, object value)
        {
            var (json, start, problems) = (RowJson.ElementOf((string)value), output.Length, new List<string>());
            foreach (var index in others.OrderBy(index => IsLastResort(branches[index].Type.Kind, json.ValueKind)))
            {
                try
                {
                    WriteBranch(output, index, RowJson.Read(branches[index].Type, json, isInput: true));
                    return;
                }
                catch (FormatException cause)
                {
                    output.Length = start;
                    problems.Add(cause.Message);
                }
            }

            throw new FormatException($"the value fits no branch of the union ({string.Join("; ", problems)})");
        }
    }

    /// <summary>Whether the branch would convert a value that another branch may keep unchanged, such as the string "12" into the number
    /// 12.</summary>
    private static bool IsLastResort(DataKind branch, JsonValueKind json) =>
        json == JsonValueKind.String ? branch != DataKind.String : branch is DataKind.Float32 or DataKind.Float64;

    private static long Int(long value) => LogicalType.InRange(value, int.MinValue, int.MaxValue);

    private static T Choose<T>(T[] choices, long index) => index >= 0 && index < choices.Length
        ? choices[index]
        : throw new FormatException($"the data selects choice {index}, and the schema has {choices.Length}");

    public sealed record Field(string Name, Codec Codec, Action<WireOutput>? WriteDefault = null);
}
