using ActorBroker.Client;

namespace ActorBroker.Connect.Running;

/// <summary>Takes the batches of a source to the log, one transaction each.</summary>
internal sealed class SourceRun(SourceConnector source, Transforms transforms, ConnectorLog log, SourceResources resources)
{
    public async Task RunAsync(CancellationToken ct)
    {
        await foreach (var batch in source.ReadAsync(await resources.AddToAsync(log.Positions, ct), ct))
        {
            var records = new List<ProducerRecord<byte[], byte[]>>(batch.Records.Count);
            foreach (var record in batch.Records)
            {
                var (topic, key, value) = (transforms.Route(record.Topic), record.Key, record.Value);
                var isForAll = record.Partition == SourceBatch.AllPartitions;
                var problem = transforms.Apply(ref key, ref value, record.Headers);
                var bytes = SourceBatch.BytesOf(key, value, record.Headers);
                var (partitions, bytesMax) = await log.TopicAsync(topic, isFresh: isForAll, ct);
                if (bytes > bytesMax) bytesMax = (await log.TopicAsync(topic, isFresh: true, ct)).BytesMax;
                if (bytes > bytesMax)
                {
                    problem ??= $"it has {bytes} bytes, and the topic takes {bytesMax} (max.message.bytes)";
                }

                var changed = record with { Topic = topic, Key = key, Value = value };
                if (problem is not null) batch.Rejections.Add(new Rejection(key, value, record.Headers ?? [], topic, problem));
                else if (isForAll) records.AddRange(Enumerable.Range(0, partitions).Select(partition => changed with { Partition = partition }));
                else records.Add(changed);
            }

            await log.CommitAsync(records, batch.Rejections, batch.Positions, records.Count, ct);
        }
    }
}
