using System.Text;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using Akka.Actor;

namespace ActorBroker.Restore;

/// <summary>Reads and writes a small compacted partition of texts on the node that leads it.</summary>
/// <param name="requester">A <see cref="RequestingActor"/>.</param>
internal sealed class CompactedRecords(IActorRef requester, TopicPartition name, PartitionRoute leader)
{
    private const int BatchBytes = 256 * ByteSizes.KiB;

    /// <returns>The last committed value of each key that is not deleted, and the last stable offset.</returns>
    public async Task<(SortedDictionary<string, string> Values, long End)> ReadAsync()
    {
        SortedDictionary<string, string> values = new(StringComparer.Ordinal);
        var next = (await AskAsync<OffsetFound>(id => new FindOffset(id, OffsetQuery.Earliest, -1, leader.Epoch))).Offset;
        while (true)
        {
            var fetched = await AskAsync<Fetched>(id => new Fetch(id, next, ByteSizes.MiB, 0, leader.Epoch) { IsCommittedOnly = true });
            using var batches = fetched.Batches;
            if (batches is { } read && Apply(read.Bytes.Span, fetched.Aborted, values) is not BatchError.None and var error)
            {
                throw new StepFailedException($"{name} has a damaged batch after offset {next} ({error})");
            }

            if (fetched.Next >= fetched.LastStable)
            {
                return (values, fetched.LastStable.Value);
            }

            next = fetched.Next > next ? fetched.Next : throw new StepFailedException($"{name} cannot be read at offset {next}");
        }
    }

    public async Task AppendAsync(IReadOnlyList<KeyValuePair<string, string>> values, TimeProvider clock)
    {
        for (var at = 0; at < values.Count;)
        {
            var batch = new BatchWriter();
            for (; at < values.Count && (batch.Count == 0 || batch.SizeInBytes + values[at].Value.Length < BatchBytes); at++)
            {
                var (key, value) = (Encoding.UTF8.GetBytes(values[at].Key), Encoding.UTF8.GetBytes(values[at].Value));
                batch.Add(clock.GetUtcNow().ToUnixTimeMilliseconds(), key, value);
            }

            await AskAsync<Appended>(id => new Append(id, batch.ToLease(), Acks.All) { CurrentEpoch = leader.Epoch });
        }
    }

    private Task<T> AskAsync<T>(Func<RequestId, object> request)
        where T : class, IReply => RequestingActor.AskAsync<T>(requester, leader.Actor, request);

    private static BatchError Apply(
        ReadOnlySpan<byte> bytes, IReadOnlyList<AbortedTransaction> aborted, SortedDictionary<string, string> values)
    {
        var batches = new BatchSequence(bytes, int.MaxValue);
        while (batches.MoveNext())
        {
            var (producer, offset) = (batches.Current.ProducerId, batches.Current.BaseOffset);
            if (batches.Current.IsControl || (batches.Current.IsTransactional
                && aborted.Any(each => each.ProducerId == producer && each.First <= offset && offset < each.Last)))
            {
                continue;
            }

            using var records = new RecordReader(batches.Current);
            while (records.MoveNext())
            {
                var key = Encoding.UTF8.GetString(records.Current.Key.Span);
                if (records.Current.Value.IsNull)
                {
                    values.Remove(key);
                }
                else
                {
                    values[key] = Encoding.UTF8.GetString(records.Current.Value.Span);
                }
            }

            if (records.Error != BatchError.None)
            {
                return records.Error;
            }
        }

        return batches.Error;
    }
}
