using System.Buffers;
using System.Text;
using System.Text.Json;
using ActorBroker.Connect.Schemas;
using ActorBroker.Messages;
using ActorBroker.Registry.Rows;
using ActorBroker.Registry.Schemas;
using ActorBroker.Registry.Schemas.Formats;

namespace ActorBroker.Registry.Codecs;

/// <summary>Converts between JSON and Confluent's wire format without I/O, using a snapshot of a registry's schemas.</summary>
/// <remarks>Not thread-safe. Conversions throw <see cref="FormatException"/> if the schema is unknown or forbidden, or the data does
/// not match it.</remarks>
internal sealed class SchemaSnapshot
{
    private const int CachedMax = 200;
    private const int JsonBytesMax = 16 * ByteSizes.MiB;
    private static readonly string[] LogicalTypeMarks = ["logicalType", "connect.name", "google/", "confluent/"];
    private readonly Dictionary<int, Lazy<Parsed>> _parsed = [];
    private readonly RegistryState _state;
    private readonly RegistryQueries _queries;

    private SchemaSnapshot(RegistryState state, RegistryRequest request) => (_state, _queries) = (state, new(state, request));

    /// <summary>Reads the registry's current schemas.</summary>
    /// <param name="allows">As <see cref="RegistryRequest.Allows"/>: a schema needs Describe on one of its subjects.</param>
    /// <exception cref="Client.BrokerException">The registry's topic cannot be read.</exception>
    public static async Task<SchemaSnapshot> ReadAsync(
        SchemaRegistry registry, Func<AccessOperation, string?, bool> allows, CancellationToken ct)
    {
        ArgumentNullException.ThrowIfNull(registry);
        try
        {
            return new(await registry.ReadAsync(ct).ConfigureAwait(false), new("GET", [], _ => null, default) { Allows = allows });
        }
        catch (RegistryException cause)
        {
            throw new FormatException(cause.Message, cause);
        }
    }

    /// <summary>Whether the registry has a schema with this ID.</summary>
    public bool Contains(int schemaId) => _state.Tokens.ContainsKey(schemaId);

    /// <summary>The ID of the schema that a record's header names by its GUID; null if the registry has none.</summary>
    public int? IdOf(Guid schemaGuid) => SchemaGuids.IdsOf(_state, schemaGuid) is [var id, ..] ? id : null;

    /// <summary>Decodes for display. Decimals, dates, times and UUIDs appear as their logical types.</summary>
    /// <param name="bytesMax">The JSON is truncated at about this length.</param>
    public (string SchemaType, string Json, bool IsCut) Decode(ReadOnlyMemory<byte> payload, int bytesMax)
    {
        var schema = SchemaOf(payload);
        if (schema.HasLogicalTypes)
        {
            try
            {
                var all = ToJson(schema.Codec.Value, payload);
                return (schema.Decoder.SchemaType, Encoding.UTF8.GetString(all[..Math.Min(all.Length, bytesMax)]), all.Length > bytesMax);
            }
            catch (FormatException)
            {
                // A value outside its logical type's range is still shown, as it is stored.
            }
        }

        var (json, isTruncated) = schema.Decoder.Decode(payload, bytesMax);
        return (schema.Decoder.SchemaType, json, isTruncated);
    }

    /// <summary>Decodes into the JSON that <see cref="Encode"/> takes.</summary>
    public string DecodeForEditing(ReadOnlyMemory<byte> payload) => Encoding.UTF8.GetString(ToJson(SchemaOf(payload).Codec.Value, payload));

    /// <summary>Validates JSON against a schema, and encodes it.</summary>
    /// <param name="message">The Protobuf message; null for the schema's first.</param>
    public byte[] Encode(int schemaId, string json, string? message) =>
        Find(schemaId).Codec.Value.Encoder(message).EncodeJson(Encoding.UTF8.GetBytes(json));

    private static ReadOnlySpan<byte> ToJson(SchemaCodec codec, ReadOnlyMemory<byte> payload)
    {
        if (codec.IsJson) return payload.Span[SchemaCodec.PrefixBytes..];
        var (type, value) = codec.Decode(payload);
        var bytes = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(new BoundedWriter(bytes), RowJson.WriterOptions)) RowJson.Write(json, type, value);
        return bytes.WrittenSpan;
    }

    private Parsed SchemaOf(ReadOnlyMemory<byte> payload) =>
        Find(PayloadDecoder.SchemaIdOf(payload.Span) ?? throw new FormatException("It does not begin with a schema ID."));

    private Parsed Find(int id)
    {
        if (_parsed.TryGetValue(id, out var known)) return known.Value;
        if (!Contains(id)) throw new FormatException($"Schema {id} not found.");
        if (_parsed.Count == CachedMax) _parsed.Clear();
        return (_parsed[id] = new(() => Parse(id))).Value;
    }

    private Parsed Parse(int id)
    {
        try
        {
            var (decoder, text) = (_queries.Decoder($"{id}"), _state.Text(id));
            var imports = CandidateSchema.ImportsOf(_state, text);
            var sources = imports.Select(import => import.Schema).Append(_queries.Schema($"{id}").Schema);
            var hasLogicalTypes = text.Type != JsonSchema.Type && sources.Any(source => LogicalTypeMarks.Any(source.Contains));
            return new(decoder, new(() => new SchemaCodec(id, text, imports)), hasLogicalTypes);
        }
        catch (RegistryException cause)
        {
            throw new FormatException(cause.Message, cause);
        }
    }

    /// <param name="Decoder">Used for display if the schema has no logical types. Unlike the codec, it stops decoding at the length limit,
    /// and shows unknown Protobuf fields.</param>
    private sealed record Parsed(PayloadDecoder Decoder, Lazy<SchemaCodec> Codec, bool HasLogicalTypes);

    /// <summary>Limits the size of the JSON output, because field names and enum symbols can make the JSON thousands of times larger than
    /// the payload.</summary>
    private sealed class BoundedWriter(ArrayBufferWriter<byte> bytes) : IBufferWriter<byte>
    {
        public void Advance(int count) => bytes.Advance(count);

        public Memory<byte> GetMemory(int sizeHint = 0) => bytes.WrittenCount <= JsonBytesMax
            ? bytes.GetMemory(sizeHint)
            : throw new FormatException($"It expands to more than {JsonBytesMax} bytes of JSON.");

        public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;
    }
}
