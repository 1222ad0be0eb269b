using ActorBroker.Client;
using ActorBroker.Client.Consuming;
using ActorBroker.Connect;
using ActorBroker.Log;
using ActorBroker.Registry.Codecs;

namespace ActorBroker.Cli.Commands.Records;

/// <summary>Turns window keys, and data in the schema registry's wire format, into JSON for <c>consume</c> and <c>get</c>. Other data
/// stays as it is.</summary>
internal sealed class RecordDecoder(CommandContext context, string? url)
{
    private const int WarningsMax = 5, SchemasMax = 2000;
    private readonly RecordCodecs _codecs = new(RegistryAccess.Open(context, url));

    /// <summary>The codec for each schema ID or GUID, or null if the registry does not have it. An unknown ID is no error, because other
    /// binary data, such as an integer key, may begin with the same bytes as the wire format.</summary>
    private readonly Dictionary<SchemaName, SchemaCodec?> _schemas = [];
    private readonly HashSet<SchemaName> _warned = [];
    private readonly List<string> _warnings = [];

    /// <summary>Fetches the schemas that the records in a chunk of fetched batches refer to, so that <c>Decode</c> need not wait for the
    /// registry.</summary>
    public Task PrepareAsync(Chunk chunk) => FetchSchemasAsync(NamesIn(chunk));

    /// <summary>Fetches the schema of a record that was read by its key, and returns the record with its value decoded.</summary>
    public async Task<KeyRecord> DecodeAsync(KeyRecord record)
    {
        if (record.Value is not { } value) return record;
        RecordHeader[] headers = [.. record.Headers.Select(header => new RecordHeader(header.Name, header.Value?.ToArray()))];
        await FetchSchemasAsync([SchemaName.Of(SchemaTag.Of(value.Span, headers, isKey: false))]);
        return record with { Value = Decode(value.Span, SchemaTag.Of(value.Span, headers, isKey: false)).Span.ToArray() };
    }

    /// <returns>Null if the key or value is printed as it is.</returns>
    public async ValueTask<byte[]?> TryDecodeAsync(byte[]? bytes, IReadOnlyList<RecordHeader> headers, bool isKey)
    {
        if (bytes is null) return null;
        if (isKey && WindowKeys.IsPlausible(bytes)) return WindowKeys.ToJson(bytes);
        var name = SchemaName.Of(SchemaTag.Of(bytes, headers, isKey));
        if (name == default) return null;

        if (!_schemas.ContainsKey(name)) await FetchSchemasAsync([name]);
        var json = Decode(bytes, SchemaTag.Of(bytes, headers, isKey)).Span;
        return json == bytes ? null : json.ToArray();
    }

    private async Task FetchSchemasAsync(HashSet<SchemaName> names)
    {
        if (_schemas.Count > SchemasMax) _schemas.Clear();
        foreach (var name in names.Where(name => name != default && _schemas.TryAdd(name, null)))
        {
            try
            {
                var id = name.Id > 0 ? name.Id : await _codecs.IdOfAsync(name.Guid, context.Cancellation);
                if (id > 0) _schemas[name] = await _codecs.CodecAsync(id, context.Cancellation);
            }
            catch (UnknownSchemaException)
            {
                // Decode warns if a key or value with this schema ID is printed.
            }
            catch (ConnectorException cause)
            {
                throw new CliException(cause.Message, cause);
            }
        }
    }

    public NullableBytes Decode(Record record, bool isKey)
    {
        var bytes = isKey ? record.Key : record.Value;
        return isKey && WindowKeys.IsPlausible(bytes.Span) ? WindowKeys.ToJson(bytes.Span) : Decode(bytes, SchemaTag.Of(record, isKey));
    }

    private NullableBytes Decode(NullableBytes bytes, SchemaTag tag)
    {
        if (bytes.IsNull || !tag.NamesSchema) return bytes;
        var name = SchemaName.Of(tag);
        try
        {
            if (_schemas[name] is { } codec) return codec.ToJson(tag.WithPrefix(tag.Id));
            Warn(name, $"the registry does not have it. {RegistryAccess.Hint}");
        }
        catch (FormatException cause)
        {
            Warn(name, cause.Message);
        }

        return bytes;
    }

    public async Task ReportAsync()
    {
        foreach (var warning in _warnings) await context.Io.WarnAsync(warning);
        _warnings.Clear();
    }

    private static HashSet<SchemaName> NamesIn(Chunk chunk)
    {
        HashSet<SchemaName> names = [];
        for (var batches = new BatchSequence(chunk.Batches.Span, int.MaxValue); batches.MoveNext();)
        {
            using var records = new RecordReader(batches.Current);
            while (!batches.Current.IsControl && records.MoveNext())
            {
                if (!WindowKeys.IsPlausible(records.Current.Key.Span)) names.Add(SchemaName.Of(SchemaTag.Of(records.Current, isKey: true)));
                names.Add(SchemaName.Of(SchemaTag.Of(records.Current, isKey: false)));
            }
        }

        return names;
    }

    private void Warn(SchemaName name, string why)
    {
        if (_warned.Count < WarningsMax && _warned.Add(name)) _warnings.Add($"data with schema {name} is printed undecoded: {why}");
    }

    private readonly record struct SchemaName(int Id, Guid Guid)
    {
        public static SchemaName Of(in SchemaTag tag) => new(tag.Id, tag.Guid);

        public override string ToString() => Id > 0 ? $"{Id}" : $"{Guid}";
    }
}
