using System.Threading.Channels;
using ActorBroker.Client.Consuming;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;
using ActorBroker.Messages;
using Akka.Event;

namespace ActorBroker.Client.Sharing;

/// <summary>Turns the acquired offsets of a response into locks, and passes their records to the application.</summary>
internal sealed class AcquiredReader<TKey, TValue>(
    string group, RecordDecoder<TKey, TValue> decoder, ChannelWriter<ShareRecord<TKey, TValue>> output, ILoggingAdapter log)
{
    private const int OffsetsMax = 10_000_000;

    /// <returns>The number of locks, and the number of records for the application.</returns>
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
                        held.Acknowledge(AcknowledgeType.Gap);
                    }
                    else if (Deserialize(name, records.Current, batches.Current.Epoch, deliveries, held, ref warnings) is not { } result)
                    {
                        held.Acknowledge(AcknowledgeType.Release);
                    }
                    else if (!output.TryWrite(result))
                    {
                        result.ReleaseUnread();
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
        acquired[at..].ForEach(each => each.Held.Acknowledge(AcknowledgeType.Gap));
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

    /// <summary>Deserializes a record that has <see cref="ShareRecord{TKey, TValue}.Raw"/> bytes, on the application's thread.</summary>
    /// <returns>Null if the record is unreadable, or its lock was lost during the wait.</returns>
    public async Task<ShareRecord<TKey, TValue>?> DeserializeAsync(ShareRecord<TKey, TValue> record, CancellationToken ct)
    {
        var raw = record.Raw!;
        Task? preparation;
        while ((preparation = decoder.Prepare(raw.Topic, raw.Headers, raw.Key, raw.Value, ct)) is not null
            && !await decoder.WaitAsync(preparation, ct).ConfigureAwait(false))
        {
            if (record.IsLockLost)
            {
                return null;
            }
        }

        try
        {
            var key = RecordDecoder<TKey, TValue>.FormatErrorOf(preparation) is { } unreadable
                ? throw unreadable
                : decoder.ReadKey(raw.Key, raw.Topic, raw.Headers);
            var value = decoder.ReadValue(raw.Value, raw.Topic, raw.Headers);
            return new(
                new(raw.TopicPartition, raw.Offset, raw.TimestampMs, key, value, raw.Headers, raw.LeaderEpoch), record.DeliveryCount,
                record.Lock);
        }
        catch (Exception failure)
        {
            Warn(raw.TopicPartition, raw.Offset, failure);
            return null;
        }
    }

    private ShareRecord<TKey, TValue>? Deserialize(
        TopicPartition name, Record record, LeaderEpoch epoch, short deliveries, RecordLock held, ref int warnings)
    {
        try
        {
            IReadOnlyList<RecordHeader> headers = record.HeaderCount == 0 ? Array.Empty<RecordHeader>() : record.Headers.ToList();
            if (decoder.NeedsPreparation)
            {
                var raw = new RawRecord(
                    name, record.Offset, record.Timestamp, record.Key.ToArray(), record.Value.ToArray(), headers, epoch);
                return new(null!, deliveries, held) { Raw = raw };
            }

            var (key, value) = (decoder.ReadKey(record.Key, name.Topic, headers), decoder.ReadValue(record.Value, name.Topic, headers));
            return new(new(name, record.Offset, record.Timestamp, key, value, headers, epoch), deliveries, held);
        }
        catch (Exception failure)
        {
            if (warnings++ == 0)
            {
                Warn(name, record.Offset, failure);
            }

            return null;
        }
    }

    private void Warn(TopicPartition name, Offset offset, Exception failure) =>
        log.Warning("Share group {0} cannot deserialize {1}@{2}: {3}", group, name, offset, failure.Message);

    private static void ThrowIf(TopicPartition name, BatchError error)
    {
        if (error != BatchError.None)
        {
            throw new BrokerException(SessionError.InvalidBatch, false, $"The broker sent damaged records of {name} ({error}).");
        }
    }
}
