using System.Buffers.Binary;
using ActorBroker.Connect;
using ActorBroker.Registry.Codecs;
using ActorBroker.Registry.Rows;
using ActorBroker.Registry.Schemas;

namespace ActorBroker.Tables;

/// <summary>Gives a key the same bytes under every version of its schema, where the versions differ only in the ID before the content. A
/// widened integer is the usual case.</summary>
internal sealed class KeySchemas(KeyHistory history)
{
    /// <summary>A big-endian number begins like a schema's ID, so the keys of a batch may name any number of them.</summary>
    private const int LookupsMax = 32;

    /// <summary>Null for an ID that the registry does not have.</summary>
    private readonly Dictionary<int, SchemaCodec?> _codecs = [];

    public bool NeedsLoading(byte[]? key) =>
        PayloadDecoder.SchemaIdOf(key) is { } id && !_codecs.ContainsKey(id) && _codecs.Count < LookupsMax;

    public async Task LoadAsync(byte[] key, RecordCodecs codecs, CancellationToken ct)
    {
        foreach (var id in (int[])[PayloadDecoder.SchemaIdOf(key)!.Value, history.OnlyFormat, history.WideSchema])
        {
            try
            {
                if (id > 0 && _codecs.TryAdd(id, null)) _codecs[id] = await codecs.CodecAsync(id, ct);
            }
            catch (FormatException)
            {
                // Such keys are compared as bytes.
            }
        }
    }

    public bool HasSchema(byte[] key) => PayloadDecoder.SchemaIdOf(key) is { } id && (id == history.OnlyFormat || Decode(key) is not null);

    /// <summary>Call it only for a topic with one partition: in others, the new bytes have moved the key to another partition.</summary>
    /// <returns>The key as the table's rows have it. Null if it has their schema, or one that cannot be matched with theirs.</returns>
    public byte[]? Unify(byte[] key)
    {
        if (PayloadDecoder.SchemaIdOf(key) is not { } id) return null;
        var first = history.OnlyFormat;
        if (first == 0 || id == first || Decode(key) is not { } given) return null;
        if (WithSchema(first, key, given) is { } same) return same;

        // A number beyond the first schema's int cannot have a row under that schema.
        if (_codecs.GetValueOrDefault(first) is not { } codec || !Exceeds(given, codec.TypeOf(null))) return null;
        if (history.WideSchema == 0) history.AddWideSchema(id);
        return WithSchema(history.WideSchema, key, given);
    }

    private static bool Exceeds(TypedValue key, DataType narrow) => key.Value is object?[] parts
        ? key.Type.Fields.Select(field => field.Name).SequenceEqual(narrow.Fields.Select(field => field.Name))
            && parts.Zip(key.Type.Fields, narrow.Fields).Any(each => Exceeds(new(each.Second.Type, each.First), each.Third.Type))
        : narrow.Kind == DataKind.Int32 && key.Value is long and (> int.MaxValue or < int.MinValue);

    /// <returns>Null if the content means something else under that schema.</returns>
    private byte[]? WithSchema(int id, byte[] key, TypedValue given)
    {
        byte[] other = [.. key];
        BinaryPrimitives.WriteInt32BigEndian(other.AsSpan(1), id);
        return Decode(other) is var (type, value) && type.Name == given.Type.Name && !Exceeds(given, type)
            && RowJson.ToJson(type, value) == RowJson.ToJson(given.Type, given.Value) ? other : null;
    }

    private TypedValue? Decode(byte[] key)
    {
        try
        {
            return PayloadDecoder.SchemaIdOf(key) is { } id ? _codecs.GetValueOrDefault(id)?.Decode(key) : null;
        }
        catch (FormatException)
        {
            return null;
        }
    }
}
