using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;
using Record = ActorBroker.Client.ConsumeResult<byte[], byte[]>;

namespace ActorBroker.Connect.Running;

/// <summary>Holds a partition after its truncate event, until the topic's other partitions are written up to that time.</summary>
/// <remarks>A source sends a truncate when keys change their partitions. A partition that lags would otherwise overwrite a key's new row
/// with its old one, and then remove it. The partition with the earliest truncate waits for none that is held, so there is no
/// deadlock.</remarks>
internal sealed class SinkTruncates(WorkerContext workerContext, ConnectorTransactions transactions, SinkOffsets offsets)
{
    private static readonly TimeSpan PollMin = TimeSpan.FromMilliseconds(20);
    private readonly BrokerAdmin _admin = workerContext.Client.Admin;
    private readonly TimeProvider _clock = workerContext.Options.Clock;
    private readonly HashSet<TopicPartition> _held = [];

    /// <summary>The truncate events with which the batch in flight ends.</summary>
    private readonly Dictionary<TopicPartition, Record> _cuts = [];
    private TimeSpan _pause;
    private long _polledAt;

    /// <summary>How long the sink may wait for records before it calls <see cref="ReleaseAsync"/>.</summary>
    public TimeSpan PollInterval => _held.Count > 0 ? _pause : workerContext.Options.MeasureInterval;

    public bool Holds(TopicPartition partition) => _held.Contains(partition);

    /// <summary>Holds the partitions that the previous run may have held.</summary>
    public void Resume(TopicPartition[] partitions) =>
        _held.UnionWith(partitions.Where(partition => transactions.State.Has(SinkState.TruncatedAt[partition])));

    /// <summary>Call it when a partition is read again from an earlier offset.</summary>
    public void Forget(TopicPartition partition)
    {
        _held.Remove(partition);
        offsets.Deferred[SinkState.TruncatedAt[partition]] = null;
    }

    /// <summary>Ends each partition of a batch with its first truncate event. Sources give those the key <c>{}</c>.</summary>
    /// <returns>Whether it has removed records, or may have, so that the consumer is too far ahead.</returns>
    public async ValueTask<bool> CutAsync(List<Record> records, Dictionary<TopicPartition, Offset> ends, CancellationToken ct)
    {
        _cuts.Clear();
        var truncates = records.FindAll(record => record is { Key: [(byte)'{', (byte)'}'], TimestampMs: >= 0 });
        foreach (var topic in truncates.DistinctBy(record => record.TopicPartition).GroupBy(record => record.Topic))
        {
            if ((await PartitionsOfAsync(topic.Key, ct)).Length < 2) continue;
            foreach (var record in topic) (_cuts[record.TopicPartition], ends[record.TopicPartition]) = (record, record.Offset + 1);
        }

        if (_cuts.Count > 0) records.RemoveAll(record => record.Offset >= ends[record.TopicPartition]);
        return _cuts.Count > 0;
    }

    /// <summary>Call it when the partition's part of the batch is written.</summary>
    public void Advance(TopicPartition partition)
    {
        if (!_cuts.Remove(partition, out var truncate)) return;
        (offsets.Deferred[SinkState.TruncatedAt[partition]], _pause) = (truncate.TimestampMs, TimeSpan.Zero);
        _held.Add(partition);
    }

    /// <returns>Whether a partition was released.</returns>
    public async ValueTask<bool> ReleaseAsync(CancellationToken ct)
    {
        if (_held.Count == 0 || _clock.GetElapsedTime(_polledAt) < _pause) return false;
        if (transactions.AssignedTask.Count > 1)
        {
            await offsets.CommitAsync([], ct);
            await transactions.ReloadAsync(ct);
        }

        var (stored, count) = (offsets.All, _held.Count);
        foreach (var alike in _held.ToLookup(partition => (partition.Topic, TimeMs: TimeOf(stored, partition))))
        {
            if (await IsWrittenAsync(alike.Key.Topic, alike.Key.TimeMs, stored, ct)) _held.ExceptWith(alike);
        }

        var (longer, longest) = (PollMin + (1.5 * _pause), workerContext.Options.MeasureInterval);
        (_polledAt, _pause) = (_clock.GetTimestamp(), longer < longest ? longer : longest);
        return _held.Count < count;
    }

    private static long TimeOf(StateView stored, TopicPartition partition) => stored[SinkState.TruncatedAt[partition]] ?? -1;

    private async Task<TopicPartition[]> PartitionsOfAsync(string topic, CancellationToken ct) =>
        [.. (await _admin.FindTopicAsync(topic, ct))?.Partitions.Select(each => new TopicPartition(topic, each.Number)) ?? []];

    /// <summary>A partition may have its truncate a moment earlier, or none at all, so its records' timestamps decide then.</summary>
    private async Task<bool> IsWrittenAsync(string topic, long timeMs, StateView stored, CancellationToken ct)
    {
        var behind = Array.FindAll(await PartitionsOfAsync(topic, ct), partition => TimeOf(stored, partition) < timeMs);
        if (behind is []) return true;
        var later = await _admin.OffsetsAsync(behind, OffsetSpec.AtTimestamp(DateTimeOffset.FromUnixTimeMilliseconds(timeMs + 1)), ct: ct);
        var ends = await _admin.OffsetsAsync(behind, OffsetSpec.Latest, ct: ct);
        return behind.All(each =>
            (SinkOffsets.NextOf(stored, each) ?? Offset.Zero) >= (later[each].Offset == Offset.None ? ends : later)[each].Offset);
    }
}
