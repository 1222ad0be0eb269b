extern alias Connect;

using ActorBroker.Client.Consuming;
using ActorBroker.Log;
using Connect::ActorBroker.Connect;
using Connect::ActorBroker.Connect.Codecs;
using Connect::ActorBroker.Connect.Schemas;

namespace ActorBroker.Cli.Commands.Records;

/// <summary>Turns keys and values in the schema registry's wire format into JSON for <c>consume</c>. Others stay as they are.</summary>
internal sealed class RecordDecoder(CommandContext context, string? url)
{
    private const int WarningsMax = 5, SchemasMax = 2000;
    private readonly RecordCodecs _codecs = new(RegistryAccess.Open(context, url));

    /// <summary>Null for an ID that the registry does not have: a binary number may begin like the wire format.</summary>
    private readonly Dictionary<int, SchemaCodec?> _schemas = [];
    private readonly HashSet<int> _warned = [];
    private readonly List<string> _warnings = [];

    /// <summary>Fetches the schemas of a chunk's records, which are then printed without waiting.</summary>
    public async Task PrepareAsync(Chunk chunk)
    {
        if (_schemas.Count > SchemasMax) _schemas.Clear();
        foreach (var id in IdsIn(chunk).OfType<int>().Where(id => _schemas.TryAdd(id, null)))
        {
            try
            {
                _schemas[id] = await _codecs.CodecAsync(id, context.Cancellation);
            }
            catch (UnknownSchemaException)
            {
                // Reported if such a key or value is printed.
            }
            catch (ConnectorException cause)
            {
                throw new CliException(cause.Message, cause);
            }
        }
    }

    public NullableBytes Decode(NullableBytes bytes)
    {
        if (PayloadDecoder.SchemaIdOf(bytes.Span) is not { } id) return bytes;
        try
        {
            if (_schemas[id] is { } codec) return codec.ToJson(bytes.Span.ToArray());
            Warn(id, $"the registry does not have it. {RegistryAccess.Hint}");
        }
        catch (FormatException cause)
        {
            Warn(id, cause.Message);
        }

        return bytes;
    }

    public async Task ReportAsync()
    {
        foreach (var warning in _warnings) await context.Io.WarnAsync(warning);
        _warnings.Clear();
    }

    private static HashSet<int?> IdsIn(Chunk chunk)
    {
        HashSet<int?> ids = [];
        for (var batches = new BatchSequence(chunk.Batches.Span, int.MaxValue); batches.MoveNext();)
        {
            using var records = new RecordReader(batches.Current);
            while (!batches.Current.IsControl && records.MoveNext())
            {
                ids.Add(PayloadDecoder.SchemaIdOf(records.Current.Key.Span));
                ids.Add(PayloadDecoder.SchemaIdOf(records.Current.Value.Span));
            }
        }

        return ids;
    }

    private void Warn(int id, string why)
    {
        if (_warned.Count < WarningsMax && _warned.Add(id)) _warnings.Add($"data with schema {id} is printed undecoded: {why}");
    }
}
