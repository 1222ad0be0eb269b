using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using ActorBroker.Controller;
using ActorBroker.Groups.Sharing;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Messages.Delivery;
using ActorBroker.Partitions;
using ActorBroker.Topics;
using Akka.Actor;

namespace ActorBroker.Shares;

/// <summary>Writes a share partition's rejected and exhausted records to the group's dead-letter topic, one batch at a time.</summary>
/// <remarks>A record stays in the lock window until its dead letter is committed, however long that takes.</remarks>
internal sealed class ShareDeadLetters(
    ShareServices node, string group, TopicPartition source, LockWindow window, BatchCache cache, ShareHistory history, IActorRef self)
{
    private const string KafkaPrefix = InternalNames.Prefix + "dlq.errors.";
    private const int RecordsMax = 500;
    private const int RetryMs = 1000;
    private const int TimeoutMs = 10_000;

    /// <summary>More than a record's framing and the dead-letter headers need, apart from the names in them.</summary>
    private const int HeaderBytes = 600;

    /// <summary>Only a batch with one record is larger.</summary>
    private const int BatchBytes = ByteSizes.MiB;

    /// <summary>Encoded as text, a batch of this size still fits the queue of a link between nodes.</summary>
    private const int RecordBytesMax = 32 * ByteSizes.MiB;

    /// <summary>The limits are explicit, so that they also hold on a node that does not derive them from the first setting. A dead letter
    /// is flushed before its record is finished, because it may outlive every other copy.</summary>
    private static readonly ImmutableDictionary<string, string> TopicConfigs = ImmutableDictionary<string, string>.Empty
        .Add(ShareSettingNames.AcceptsDeadLetters, "true").Add("cleanup.policy", "delete").Add("flush.policy", "before-ack")
        .Add("retention.ms", "-1").Add("retention.bytes", "-1").Add("max.message.bytes", $"{TopicSetting.BatchBytesMax}");

    private readonly List<long> _offsets = [];
    private IReadOnlyList<long> _storing = [];
    private IReadOnlyList<long> _stored = [];
    private byte[]? _batch;
    private long _retryAt;
    private long _createAt;

    /// <summary>Called when a write of the share state begins. A record is dead-lettered only after that write, when it can never be
    /// delivered again.</summary>
    public void OnStoring() => _storing = window.DeadLetters(RecordsMax);

    /// <returns>Whether there are dead letters to send.</returns>
    public bool OnStored() => (_stored = _storing).Count > 0;

    /// <returns>The offset at which the log must be read first, or null.</returns>
    public long? Send(long logStart)
    {
        if (_stored.Count == 0 || node.Now < _retryAt)
        {
            return null;
        }

        (_batch, _stored) = (null, [.. _stored.Where(offset => window.StateOf(offset) != RecordState.Finished)]);
        var topic = window.Config.DeadLetterTopic;
        if (_stored.Count == 0 || BatchBytesMax(topic) is not { } bytesMax)
        {
            return null;
        }

        var writer = new BatchWriter();
        _offsets.Clear();
        _offsets.AddRange(_stored.TakeWhile(offset => TryAdd(writer, offset, offset >= logStart, bytesMax)));
        if (_offsets.Count == 0)
        {
            return _stored[0];
        }

        (_batch, _retryAt) = (writer.ToArray(), node.Now + TimeoutMs);
        node.DeadLetters.Tell(new WriteDeadLetters(source, _batch) { To = topic }, self);
        return null;
    }

    public void OnWritten(DeadLettersWritten written)
    {
        if (written.Batch != _batch)
        {
            return;
        }

        (_batch, _retryAt) = (null, written.Problem is null ? 0 : node.Now + RetryMs);
        if (written.Problem is { } problem)
        {
            history.DeadLettersWait(problem, needsOperator: false);
            return;
        }

        _offsets.ForEach(window.Finish);
        window.Counters.DeadLettered += _offsets.Count;
    }

    public void OnTopicRefused(ControllerRefused refused)
    {
        if (refused.Error != ControllerError.TopicExists)
        {
            var problem = $"topic {window.Config.DeadLetterTopic} cannot be created: {refused.Message}";
            history.DeadLettersWait(problem, needsOperator: refused.Error != ControllerError.NotAvailable);
        }
    }

    /// <returns>Null if the topic cannot take dead letters now.</returns>
    private int? BatchBytesMax(string name)
    {
        var image = node.Metadata.Current;
        if (image.Topic(name) is not { } topic)
        {
            if (node.Now >= _createAt)
            {
                _createAt = node.Now + RetryMs;
                node.Metadata.Controller.Tell(new CreateTopic(default, name, 1, -1, [], TopicConfigs, false, IsInternal: false), self);
            }

            return null;
        }

        var settings = node.TopicDefaults.With(image.ConfigsOf(topic));
        var problem = !DeliverySettings.AcceptsDeadLettersIn(topic.Configs)
            ? $"does not accept them: set its {ShareSettingNames.AcceptsDeadLetters}=true, "
                + $"or the group's {ShareSettingNames.DeadLetterTopic}"
            : settings.IsCompacted ? "is compacted, and would lose them: set its cleanup.policy=delete"
            : name == source.Topic ? "is where they came from: use another one"
            : null;
        if (problem is not null)
        {
            _retryAt = node.Now + RetryMs;
            history.DeadLettersWait($"topic {name} {problem}", needsOperator: true);
            return null;
        }

        return Math.Min(settings.BatchBytesMax, Math.Min(settings.SegmentBytes, RecordBytesMax));
    }

    /// <summary>A record that is too large for the topic, or gone from the log, gets a dead letter that only refers to it and has neither
    /// its key nor its value.</summary>
    /// <returns>False if the batch is full, or the record is not cached.</returns>
    private bool TryAdd(BatchWriter writer, long offset, bool isInLog, int bytesMax)
    {
        var (time, copies) = (node.WallTime, isInLog && window.Config.CopiesDeadLetters);
        var room = (writer.Count == 0 ? bytesMax : Math.Min(bytesMax, BatchBytes))
            - writer.SizeInBytes - HeaderBytes - (2 * (Encoding.UTF8.GetByteCount(group) + source.Topic.Length));
        var batch = copies ? cache.Find(offset) : null;
        if ((copies && batch is null) || (room < 0 && writer.Count > 0))
        {
            return false;
        }

        if (batch?.RecordFrom(offset).Offset == offset)
        {
            var copy = new byte[batch.SizeOf([offset])];
            batch.CopyTo(copy, [offset]);
            using var records = new RecordReader(CachedBatch.ViewOf(copy));
            foreach (var record in records)
            {
                if (record.Offset.Value == offset && record.SizeInBytes <= room)
                {
                    RecordHeader[] headers = [.. record.Headers.ToList(), .. HeadersOf(offset, time)];
                    writer.Add(time.ToUnixTimeMilliseconds(), record.Key, record.Value, headers);
                    return true;
                }
            }

            if (writer.Count > 0)
            {
                return false;
            }
        }

        var reference = Header(DeadLetterHeaders.Reference, "true");
        writer.Add(time.ToUnixTimeMilliseconds(), NullableBytes.Null, NullableBytes.Null, [.. HeadersOf(offset, time), reference]);
        return true;
    }

    /// <summary>Kafka's headers (KIP-1191), then those by which the console lists and replays dead letters.</summary>
    private RecordHeader[] HeadersOf(long offset, DateTimeOffset time)
    {
        var reason = window.StateOf(offset) == RecordState.Rejected ? "rejected by a consumer" : "delivery limit reached";
        var deliveries = $"{window.DeliveriesOf(offset)}";
        return
        [
            Header(KafkaPrefix + "topic", source.Topic),
            Header(KafkaPrefix + "partition", $"{source.Partition}"),
            Header(KafkaPrefix + "offset", $"{offset}"),
            Header(KafkaPrefix + "group", group),
            Header(KafkaPrefix + "delivery.count", deliveries),
            Header(KafkaPrefix + "message", reason),
            Header(DeadLetterHeaders.Reason, reason),
            Header(DeadLetterHeaders.Origin, $"{source}@{offset}"),
            Header(DeadLetterHeaders.Attempt, deliveries),
            Header(DeadLetterHeaders.Time, time.ToString("O", CultureInfo.InvariantCulture)),
            Header(DeadLetterHeaders.Group, group),
        ];
    }

    private static RecordHeader Header(string name, string text) => new(name, Encoding.UTF8.GetBytes(text));
}
