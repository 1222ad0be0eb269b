using System.Text.Unicode;
using ActorBroker.Registry.Schemas.Formats;
using Avro;
using AvroType = Avro.Schema.Type;

namespace ActorBroker.Registry.Validation;

/// <summary>Checks Avro's binary encoding. A logical type is checked as its underlying type.</summary>
internal sealed class AvroValidator : IDataValidator
{
    private const int IntBytesMax = 5;
    private readonly Node _root;
    private readonly string? _name;

    public AvroValidator(AvroSchema schema)
    {
        _name = (schema.Root as NamedSchema)?.Fullname;

        // A queue instead of recursion, because named types can form long chains.
        var (nodes, unfinished) = (new Dictionary<Schema, Node>(ReferenceEqualityComparer.Instance), new Queue<Node>());
        _root = NodeOf(schema.Root);
        while (unfinished.TryDequeue(out var node))
        {
            node.Parts = node.Schema switch
            {
                RecordSchema record => [.. record.Fields.Select(field => NodeOf(field.Schema))],
                UnionSchema union => [.. union.Schemas.Select(NodeOf)],
                ArraySchema array => [NodeOf(array.ItemSchema)],
                MapSchema map => [NodeOf(map.ValueSchema)],
                _ => [],
            };
        }

        Node NodeOf(Schema part)
        {
            if (!nodes.TryGetValue(part, out var node)) unfinished.Enqueue(nodes[part] = node = new(part));
            return node;
        }
    }

    public string? RecordNameOf(in SchemaTag tag) => _name;

    public Mismatch? Validate(in SchemaTag tag, ValidationBudget budget)
    {
        if (_root.Type == AvroType.Bytes) return null;    // Confluent's serializers write such a value without its length
        var reader = new Reader(tag.Data, budget);
        return reader.Read(_root, 0) ?? (reader.Left > 0 ? new($"{Mismatch.Bytes(reader.Left)} after its end", "none") : null);
    }

    private sealed class Node(Schema schema)
    {
        public Schema Schema => schema;

        public AvroType Type { get; } = schema.Tag;

        /// <summary>The number of bytes of a fixed-size type, or of an enum's symbols.</summary>
        public int Size { get; } = schema switch
        {
            FixedSchema sized => sized.Size,
            EnumSchema symbols => symbols.Count,
            _ => schema.Tag == AvroType.Float ? sizeof(float) : sizeof(double),
        };

        public Node[] Parts { get; set; } = [];
    }

    private ref struct Reader(ReadOnlySpan<byte> data, ValidationBudget budget)
    {
        private readonly ReadOnlySpan<byte> _data = data;
        private int _at;

        public readonly int Left => _data.Length - _at;

        public Mismatch? Read(Node node, int depth)
        {
            long number;
            switch (node.Type)
            {
                case AvroType.Null:
                    return null;
                case AvroType.Long:
                    return Varints.TryRead(_data, ref _at, out _) ? null : BadNumber("a long");
                case AvroType.Int:
                    var start = _at;
                    return !Varints.TryReadZigZag(_data, ref _at, out number) ? BadNumber("an int")
                        : number == (int)number && _at - start <= IntBytesMax ? null : new("a number of more than 32 bits", "an int");
                case AvroType.String or AvroType.Bytes:
                    return ReadSized(node.Type == AvroType.String);
                case AvroType.Boolean:
                    return Left == 0 ? new("no data left", "a boolean") : _data[_at++] > 1 ? new("a byte above 1", "a boolean") : null;
                case AvroType.Float or AvroType.Double or AvroType.Fixed:
                    if ((uint)node.Size > (uint)Left) return TooShort(node);
                    _at += node.Size;
                    return null;
                case AvroType.Enumeration:
                    return !Varints.TryReadZigZag(_data, ref _at, out number) ? BadNumber("an enum")
                        : (ulong)number < (ulong)node.Size ? null : BadChoice(number, node);
                case AvroType.Union:
                    return !Varints.TryReadZigZag(_data, ref _at, out number) ? BadNumber("a union")
                        : (ulong)number < (ulong)node.Parts.Length ? Read(node.Parts[number], depth) : BadChoice(number, node);
                default:
                    return depth == ValidationBudget.DepthMax ? ValidationBudget.TooDeep()
                        : node.Type is AvroType.Array or AvroType.Map ? ReadBlocks(node, depth + 1) : ReadRecord(node, depth + 1);
            }
        }

        private static Mismatch BadChoice(long index, Node node) => node.Schema is UnionSchema union
            ? new($"union branch {index}", $"one of [{Mismatch.List(union.Schemas.Select(each => each.Name))}]")
            : new($"enum index {index}", $"one of the {node.Size} symbols of {node.Schema.Name}");

        private Mismatch? ReadRecord(Node node, int depth)
        {
            var fields = node.Parts;
            budget.Spend(fields.Length);
            for (var i = 0; i < fields.Length; i++)
            {
                if (Read(fields[i], depth) is { } mismatch) return mismatch.In(((RecordSchema)node.Schema).Fields[i].Name);
            }

            return null;
        }

        private Mismatch? ReadBlocks(Node node, int depth)
        {
            var (isMap, item, index) = (node.Type == AvroType.Map, node.Parts[0], 0L);
            var expected = isMap ? "a map" : "an array";
            while (true)
            {
                if (!Varints.TryReadZigZag(_data, ref _at, out var count)) return BadNumber(expected);
                if (count == 0) return null;

                // A negative count is followed by the block's size, which readers trust when they skip the block.
                long size = 0;
                if (count < 0 && !Varints.TryReadZigZag(_data, ref _at, out size)) return BadNumber(expected);
                var start = _at;
                for (var left = count; left != 0; left -= Math.Sign(count), index++)
                {
                    budget.Spend();
                    if (((isMap ? ReadSized(isText: true) : null) ?? Read(item, depth)) is { } mismatch) return mismatch.At(index);
                }

                if (count < 0 && size != _at - start) return BadBlock(_at - start, size);
            }
        }

        private Mismatch? ReadSized(bool isText)
        {
            if (!Varints.TryReadZigZag(_data, ref _at, out var length)) return BadNumber(isText ? "a string" : "bytes");
            if ((ulong)length > (ulong)Left) return BadLength(length, isText);
            _at += (int)length;
            return !isText || Utf8.IsValid(_data.Slice(_at - (int)length, (int)length))
                ? null
                : new("bytes that are not UTF-8", "a string");
        }

        private static Mismatch BadBlock(int size, long declared) => new($"a block of {Mismatch.Bytes(size)}", $"the declared {declared}");

        private readonly Mismatch BadNumber(string expected) => new(Varints.Describe(_data, _at), expected);

        private readonly Mismatch BadLength(long length, bool isText) =>
            new($"the length {length}, with {Mismatch.Bytes(Left)} left", isText ? "a string" : "bytes");

        private readonly Mismatch TooShort(Node node) =>
            new($"{Mismatch.Bytes(Left)} left", $"a {node.Schema.Name} of {Mismatch.Bytes(node.Size)}");
    }
}
