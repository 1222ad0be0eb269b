using System.Text.Json;
using ActorBroker.Connect.Codecs;
using ActorBroker.Connect.Rows;
using ActorBroker.Connect.Schemas;
using ActorBroker.Messages;
using Record = ActorBroker.Client.ConsumeResult<byte[], byte[]>;

namespace ActorBroker.Connect.Running;

/// <summary>Decodes and transforms the records of a sink's batches.</summary>
/// <param name="decodes">False for a sink that passes bytes on.</param>
internal sealed class SinkInput(RecordCodecs codecs, CommonSettings common, bool decodes)
{
    /// <summary>The limit per partition, whose routes are stored in one note.</summary>
    private const int RoutesMax = 1000;

    /// <summary>The targets that each partition has been routed to by a field.</summary>
    private readonly Dictionary<TopicPartition, HashSet<string>> _routes = [];

    /// <summary>Caches unknown schema IDs for one batch, to avoid a registry request per record.</summary>
    private readonly Dictionary<int, UnknownSchemaException> _unknown = [];

    /// <summary>Cached, so that a sink that passes bytes through does not wait for the registry again. It ends the run of a sink that reads
    /// rows.</summary>
    private ConnectorException? _registryFailure;

    /// <returns>The records for the sink. The others are filtered out, or rejected in the batch.</returns>
    public async Task<List<Record>> PrepareAsync(List<Record> records, SinkBatch batch, CancellationToken ct)
    {
        if (!decodes && !common.Transforms.ReadsRows) return records;
        _unknown.Clear();
        _routes.Clear();
        var accepted = new List<Record>(records.Count);
        foreach (var record in records)
        {
            try
            {
                await PrepareAsync(record, batch, accepted, ct);
            }
            catch (Exception cause) when (cause is FormatException || cause == _registryFailure)
            {
                var failure = cause is UnknownSchemaException && common.StopsAtUnknownSchema
                    ? new ConnectorException($"{record.TopicPartition}@{record.Offset}: {cause.Message}. "
                        + "To skip such records, set unknown-schemas = dead-letter", cause)
                    : cause;
                batch.Decoded[(record.TopicPartition, record.Offset)] = new(record.Key, record.Value) { Failure = failure };
                if (!common.Transforms.ReadsRows) accepted.Add(record);
                else batch.Fail(record, failure);
            }
        }

        return accepted;
    }

    private async ValueTask PrepareAsync(Record record, SinkBatch batch, List<Record> accepted, CancellationToken ct)
    {
        var transforms = common.Transforms;
        var (key, value) = (await DecodeKeyAsync(record.Key, ct), await DecodeAsync(record.Value, ct));
        var row = new TransformRecord(record.Topic, record.Key, record.Value, record.Headers) { TypedKey = key, TypedValue = value };
        if (transforms.Apply(ref row) is { } problem && !row.IsForAllRoutes) throw new FormatException(problem);
        if (row.IsDropped) return;
        var decoded = DecodedRecord.Of(row.Key, row.TypedKey, row.Value, row.TypedValue);
        batch.Decoded[(record.TopicPartition, record.Offset)] = decoded;
        if (transforms.ChangesRows) record = record with { Key = decoded.Key!, Value = decoded.Value! };
        if (!transforms.RoutesByField)
        {
            accepted.Add(record);
            return;
        }

        foreach (var target in TargetsOf(row, record.TopicPartition, batch.Notes))
        {
            accepted.Add(record with { });
            batch.Targets[accepted[^1]] = target;
        }
    }

    private HashSet<string> TargetsOf(TransformRecord row, TopicPartition partition, IDictionary<string, string> notes)
    {
        if (!_routes.TryGetValue(partition, out var known))
        {
            _routes[partition] = known = notes.TryGetValue(Note(), out var json) ? JsonSerializer.Deserialize<HashSet<string>>(json)! : [];
        }

        if (row.IsForAllRoutes) return known;
        if (known.Add(row.Topic)) notes[Note()] = JsonSerializer.Serialize(known);
        return known.Count <= RoutesMax ? [row.Topic] : throw new ConnectorException(
            $"{partition} is routed to more than {RoutesMax} targets: route by a field with fewer values, and reset the offsets");

        string Note() => $"routes of {partition}";
    }

    private async ValueTask<TypedValue?> DecodeKeyAsync(byte[]? key, CancellationToken ct)
    {
        try
        {
            return common.DecodesKeys ? await DecodeAsync(key, ct) : null;
        }
        catch (FormatException) when (key is [0, ..])
        {
            return null;    // a big-endian number begins like the wire format
        }
    }

    private async ValueTask<TypedValue?> DecodeAsync(byte[]? bytes, CancellationToken ct)
    {
        if (PayloadDecoder.SchemaIdOf(bytes) is { } id)
        {
            if (id <= 0) return null;
            if (((Exception?)_registryFailure ?? _unknown.GetValueOrDefault(id)) is { } known) throw known;
        }

        try
        {
            return await codecs.DecodeAsync(bytes, ct);
        }
        catch (UnknownSchemaException unknown)
        {
            _unknown[unknown.SchemaId] = unknown;
            throw;
        }
        catch (ConnectorException failure)
        {
            _registryFailure = failure;
            throw;
        }
    }
}
