using ActorBroker.Registry.Rows;
using ActorBroker.Registry.Schemas.Formats;

namespace ActorBroker.Registry.Codecs;

internal enum WireType
{
    Varint = 0,
    Fixed64 = 1,
    Sized = 2,
    Fixed32 = 5,
}

/// <summary>A field of a Protobuf message.</summary>
/// <param name="Item">The codec of one value, without its tag and length.</param>
internal sealed record ProtobufField(string Name, int Number, WireType Wire, Codec Item)
{
    private static readonly byte[] Zeros = new byte[sizeof(long)];

    public bool IsRepeated { get; init; }

    public bool IsPacked { get; init; }

    public bool IsMessage { get; init; }

    /// <summary>Whether an absent field differs from one with the type's zero.</summary>
    public bool HasPresence { get; init; }

    public bool IsRequired { get; init; }

    public int? Oneof { get; init; }

    /// <summary>The value of an absent field, from proto2's <c>default</c> option.</summary>
    public object? Default { get; init; }

    public LogicalType? Map { get; init; }

    public DataType Type => Map?.Type ?? (IsRepeated ? DataType.Array(Item.Type) : Item.Type.OrNull(HasPresence && !IsRequired));

    /// <summary>Merges one occurrence of the field into the value read so far.</summary>
    public void Read(ref object? found, WireType wire, WireBytes bytes, Budget budget)
    {
        if (wire != Wire && !(IsRepeated && wire == WireType.Sized))
        {
            throw new FormatException($"the data has wire type {(int)wire}, and the schema has {(int)Wire}");
        }

        var data = wire == WireType.Sized ? new WireBytes(bytes.Take((long)bytes.Varint())) : bytes;
        if (IsRepeated)
        {
            var items = (List<object?>)(found ??= new List<object?>());
            if (wire == Wire) items.Add(Item.Read(data, budget));
            while (wire != Wire && !data.IsEmpty) items.Add(Item.Read(data, budget));
        }
        else if (IsMessage)
        {
            // Occurrences of a message are merged, which is the same as reading their concatenation.
            ((List<ReadOnlyMemory<byte>>)(found ??= new List<ReadOnlyMemory<byte>>(1))).Add(data.Take(data.Length));
        }
        else
        {
            found = Item.Read(data, budget);
        }
    }

    /// <summary>The field's value at the end of its message.</summary>
    public object? Complete(object? found, Budget budget) => found switch
    {
        _ when IsRepeated && (((List<object?>?)found)?.ToArray() ?? []) is var items => budget.CountText(Map?.FromRaw(items) ?? items),
        List<ReadOnlyMemory<byte>> parts =>
            Item.Read(new(parts.Count == 1 ? parts[0] : parts.SelectMany(part => part.ToArray()).ToArray()), budget),
        null when IsRequired => throw TypeMismatch.Null(Item.Type),
        null => HasPresence ? Default : Item.Read(new(Wire == WireType.Sized ? default : Zeros), budget),
        _ => found,
    };

    public void Write(WireOutput output, object? value)
    {
        if (value is null || value == RowJson.Missing)
        {
            if (IsRequired || (value is null && !HasPresence)) throw TypeMismatch.Null(Type);
        }
        else if (!IsRepeated)
        {
            // Omit a zero value, as other Protobuf serializers do, so that equal record keys have identical bytes from every producer.
            var before = output.Length;
            var start = WriteOne(output, value);
            if (!HasPresence && !output.Written[start..].ContainsAnyExcept((byte)0)) output.Length = before;
        }
        else if (!IsPacked)
        {
            foreach (var item in (object?[])(Map?.ToRaw(value) ?? value)) WriteOne(output, item);
        }
        else if (value is object?[] { Length: > 0 } items)
        {
            var start = WriteTag(output, WireType.Sized);
            foreach (var item in items) Item.Put(output, item);
            output.PrefixLength(start);
        }
    }

    private int WriteOne(WireOutput output, object? value)
    {
        var start = WriteTag(output, Wire);
        Item.Put(output, value);
        if (Wire == WireType.Sized) output.PrefixLength(start);
        return start;
    }

    private int WriteTag(WireOutput output, WireType wire)
    {
        output.Varint(((uint)Number << 3) | (uint)wire);
        return output.Length;
    }
}
