using System.Threading.Channels;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;
using ActorBroker.Messages;
using Akka.Event;

namespace ActorBroker.Client.Sharing;

/// <summary>Turns the acquired offsets of a response into locks, and passes their records to the application.</summary>
internal sealed class AcquiredReader<TKey, TValue>(
    ShareConsumerOptions<TKey, TValue> options, ChannelWriter<ShareRecord<TKey, TValue>> output, ILoggingAdapter log)
{
    private const int OffsetsMax = 10_000_000;

    private readonly IDeserializer<TKey> _keys = options.KeyDeserializer ?? Deserializers.Default<TKey>();
    private readonly IDeserializer<TValue> _values = options.ValueDeserializer ?? Deserializers.Default<TValue>();

    /// <returns>The number of locks, and of records that the application will get.</returns>
    /// <exception cref="BrokerException">The response is damaged.</exception>
    public (int Locks, int Records) Read(TopicPartition name, ShareFetchResponse.PartitionData data, Acquisition acquisition)
    {
        var acquired = Lock(name, data, acquisition);
        var (at, passed, warnings) = (0, 0, 0);
        var batches = new BatchSequence(data.Records.Span, int.MaxValue);
        while (batches.MoveNext())
        {
            using var records = new RecordReader(batches.Current);
            while (!batches.Current.IsControl && at < acquired.Count && records.MoveNext())
            {
                for (; at < acquired.Count && acquired[at].Held.Offset <= records.Current.Offset.Value; at++)
                {
                    var (held, deliveries) = acquired[at];
                    if (held.Offset < records.Current.Offset.Value)
                    {
                        held.Settle(AcknowledgeType.Gap);
                    }
                    else if (Deserialize(name, records.Current, batches.Current.Epoch, ref warnings) is not { } result
                        || !output.TryWrite(new ShareRecord<TKey, TValue>(result, deliveries, held)))
                    {
                        held.Settle(AcknowledgeType.Release);
                    }
                    else
                    {
                        passed++;
                    }
                }
            }

            ThrowIf(name, records.Error);
        }

        ThrowIf(name, batches.Error);
        acquired[at..].ForEach(each => each.Held.Settle(AcknowledgeType.Gap));
        return (acquired.Count, passed);
    }

    private static List<(RecordLock Held, short Deliveries)> Lock(
        TopicPartition name, ShareFetchResponse.PartitionData data, Acquisition acquisition)
    {
        List<(RecordLock Held, short Deliveries)> acquired = [];
        var locks = acquisition.Link.LocksOf(acquisition.Partition);
        foreach (var range in data.AcquiredRecords.OrderBy(range => range.FirstOffset))
        {
            var more = range.LastOffset - range.FirstOffset;
            ThrowIf(name, more >= OffsetsMax - acquired.Count ? BatchError.BadRecordCount : BatchError.None);
            for (var i = 0; i <= more; i++)
            {
                acquired.Add((new RecordLock(acquisition, range.FirstOffset + i), range.DeliveryCount));
                locks.Add(acquired[^1].Held);
            }
        }

        return acquired;
    }

    private ConsumeResult<TKey, TValue>? Deserialize(TopicPartition name, Record record, LeaderEpoch epoch, ref int warnings)
    {
        try
        {
            IReadOnlyList<RecordHeader> headers = record.HeaderCount == 0 ? Array.Empty<RecordHeader>() : record.Headers.ToList();
            return new(name, record.Offset, record.Timestamp, Read(_keys, record.Key), Read(_values, record.Value), headers, epoch);
        }
        catch (Exception failure)
        {
            if (warnings++ == 0)
            {
                log.Warning("Share group {0} cannot deserialize {1}@{2}: {3}", options.GroupId, name, record.Offset, failure.Message);
            }

            return null;
        }
    }

    private static T Read<T>(IDeserializer<T> deserializer, NullableBytes bytes) => !bytes.IsNull ? deserializer.Deserialize(bytes.Span)
        : default(T) is null ? default! : throw new RecordFormatException($"it has a null, which {typeof(T).Name} cannot hold");

    private static void ThrowIf(TopicPartition name, BatchError error)
    {
        if (error != BatchError.None)
        {
            throw new BrokerException(SessionError.InvalidBatch, false, $"The broker sent damaged records of {name} ({error}).");
        }
    }
}
