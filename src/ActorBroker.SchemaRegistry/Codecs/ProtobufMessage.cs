using ActorBroker.Registry.Rows;
using ActorBroker.Registry.Schemas.Formats;

namespace ActorBroker.Registry.Codecs;

/// <summary>Protobuf's binary encoding of a message, as a row. Fields that the schema does not have are skipped.</summary>
internal sealed class ProtobufMessage(ProtobufField[] fields)
{
    private readonly Dictionary<ulong, int> _positions = fields.Index().ToDictionary(each => (ulong)each.Item.Number, each => each.Index);
    private readonly int[] _writingOrder = [.. Enumerable.Range(0, fields.Length).OrderBy(i => fields[i].Number)];

    public Codec ToCodec(string name) =>
        new(DataType.Row(name, fields.Select(field => new DataField(field.Name, field.Type, field.Number))), Read, Write);

    private static void Skip(WireType wire, WireBytes bytes)
    {
        var number = wire is WireType.Varint or WireType.Sized ? (long)bytes.Varint() : 0;
        bytes.Take(wire switch
        {
            WireType.Varint => 0,
            WireType.Sized => number,
            WireType.Fixed32 => sizeof(int),
            WireType.Fixed64 => sizeof(long),
            _ => throw new FormatException($"the data has wire type {(int)wire}, which is a group or invalid"),
        });
    }

    private object?[] Read(WireBytes bytes, Budget budget)
    {
        budget.Enter(fields.Length);
        var (values, at) = (new object?[fields.Length], -1);
        Dictionary<int, int>? chosen = null;
        try
        {
            for (; !bytes.IsEmpty; at = -1)
            {
                var tag = bytes.Varint();
                if (tag >> 3 == 0) throw new FormatException("the data has a field with the number 0");
                if ((at = _positions.GetValueOrDefault(tag >> 3, -1)) < 0)
                {
                    Skip((WireType)(tag & 7), bytes);
                    continue;
                }

                fields[at].Read(ref values[at], (WireType)(tag & 7), bytes, budget);
                if (fields[at].Oneof is not { } oneof) continue;
                if ((chosen ??= []).TryGetValue(oneof, out var earlier) && earlier != at) values[earlier] = null;
                chosen[oneof] = at;
            }

            for (at = 0; at < fields.Length; at++) values[at] = fields[at].Complete(values[at], budget);
            return budget.Leave(values);
        }
        catch (FormatException cause) when (at >= 0 && TypeMismatch.IsUnnamed(cause))
        {
            throw TypeMismatch.InField(fields[at].Name, cause);
        }
    }

    private void Write(WireOutput output, object row)
    {
        var values = (object?[])row;
        Dictionary<int, string>? chosen = null;
        foreach (var at in _writingOrder)
        {
            var (field, start) = (fields[at], output.Length);
            try
            {
                field.Write(output, values[at]);
                if (field.Oneof is { } oneof && output.Length > start && !(chosen ??= []).TryAdd(oneof, field.Name))
                {
                    throw new FormatException($"it is in a oneof with {chosen[oneof]}: give only one of them");
                }
            }
            catch (FormatException cause) when (TypeMismatch.IsUnnamed(cause))
            {
                throw TypeMismatch.InField(field.Name, cause);
            }
        }
    }
}
