using ActorBroker.Connect.Rows;
using Record = ActorBroker.Client.ProducerRecord<byte[], byte[]>;

namespace ActorBroker.Connect.Running;

/// <summary>Transforms and encodes the batches of a source, and commits each in one transaction.</summary>
internal sealed class SourceRun(SourceConnector source, Transforms transforms, ConnectorTransactions log, SourceResources resources)
{
    /// <summary>The prefix of the offsets <c>route TOPIC TARGET</c>, which record the targets of field-based routing.</summary>
    private const string RouteOffset = "route";
    private readonly List<Record> _records = [];
    private readonly HashSet<string> _compacted = [];
    private readonly HashSet<(string Topic, string Target)> _routes = [];

    public async Task RunAsync(CancellationToken ct)
    {
        foreach (var name in log.Positions.Keys.Where(_ => transforms.RoutesByField))
        {
            if (name.Split(' ') is [RouteOffset, var topic, var target]) _routes.Add((topic, target));
        }

        var positions = source.CreatesResources ? await resources.AddToAsync(log.Positions, ct) : log.Positions;
        await foreach (var batch in source.ReadAsync(positions, ct))
        {
            if (batch.IsResourcesOnly)
            {
                await resources.StoreAsync(batch.Positions[SourceResources.Name], ct);
                continue;
            }

            for (var i = 0; i < batch.Records.Count; i++) await TransformAsync(batch, batch.Records[i], batch.Details[i], ct);
            await log.CommitAsync(_records, batch.Rejections, batch.Positions, _records.Count, ct);
            _records.Clear();
        }
    }

    private static void Reject(SourceBatch batch, in TransformRecord record, string problem) => batch.Rejections.Add(new Rejection(
        record.TypedKey is { } key ? RowJson.ToBytes(key.Type, key.Value) : record.Key,
        record.TypedValue is { } value ? RowJson.ToBytes(value.Type, value.Value) : record.Value,
        record.Headers ?? [],
        record.Topic,
        problem));

    private async ValueTask TransformAsync(SourceBatch batch, Record record, RecordDetails details, CancellationToken ct)
    {
        var changed = new TransformRecord(record.Topic, record.Key, record.Value, record.Headers)
        {
            TypedKey = details.Key,
            TypedValue = details.Value,
        };
        if (details.IsMetadata) changed.Topic = transforms.Route(record.Topic);
        var problem = details.IsMetadata ? null : transforms.Apply(ref changed);
        if (changed.IsDropped) return;
        if (changed.IsForAllRoutes && details is { IsChange: true, Problem: null })
        {
            foreach (var (topic, target) in _routes)
            {
                if (topic == record.Topic) await AddAsync(batch, record, changed with { Topic = target }, details.IsCompacted, ct);
            }
        }
        else if ((details.Problem ?? problem) is { } reason)
        {
            Reject(batch, changed, reason);
        }
        else
        {
            if (details.IsChange && transforms.RoutesByField && _routes.Add((record.Topic, changed.Topic)))
            {
                batch.Positions[$"{RouteOffset} {record.Topic} {changed.Topic}"] = "used";
            }

            await AddAsync(batch, record, changed, details.IsCompacted, ct);
        }
    }

    private async ValueTask AddAsync(SourceBatch batch, Record record, TransformRecord changed, bool isCompacted, CancellationToken ct)
    {
        var (topic, isForAll) = (changed.Topic, record.Partition == SourceBatch.AllPartitions);
        if (isCompacted && _compacted.Add(topic)) await log.RequireCompactedAsync(topic, ct);
        var (partitions, bytesMax) = await log.TopicAsync(topic, isFresh: isForAll, ct);
        try
        {
            if (changed.TypedKey is { } key) changed.Key = await source.Schemas!.EncodeAsync(topic, "key", key, ct);
            if (changed.TypedValue is { } value) changed.Value = await source.Schemas!.EncodeAsync(topic, "value", value, ct);
        }
        catch (FormatException misfit)
        {
            Reject(batch, changed, misfit.Message);
            return;
        }

        var bytes = SourceBatch.BytesOf(changed.Key, changed.Value, record.Headers);
        if (bytes > bytesMax) bytesMax = (await log.TopicAsync(topic, isFresh: true, ct)).BytesMax;
        if (bytes > bytesMax)
        {
            Reject(batch, changed, $"it has {bytes} bytes, and the topic takes {bytesMax} (max.message.bytes)");
            return;
        }

        record = record with { Topic = topic, Key = changed.Key, Value = changed.Value };
        if (!isForAll) _records.Add(record);
        for (var partition = 0; isForAll && partition < partitions; partition++) _records.Add(record with { Partition = partition });
    }
}
