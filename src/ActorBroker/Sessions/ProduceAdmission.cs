using ActorBroker.Delays;
using ActorBroker.Kafka;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using ActorBroker.Security.Access;
using ActorBroker.Sessions.Handlers.Records;
using ActorBroker.Topics;

namespace ActorBroker.Sessions;

/// <summary>Why a batch is not sent to its partition.</summary>
internal sealed record AdmissionRefusal(ErrorCode Error, string? Message, bool IsRetriable = false)
{
    /// <summary>The record that the message is about, if there is one.</summary>
    public int? Record { get; init; }

    /// <inheritdoc cref="BatchRefusal.Records"/>
    public IReadOnlyList<int> InvalidRecords { get; init; } = [];

    /// <summary>The batch has no fault, but its topic must adopt this partitioner first.</summary>
    public string? Adopts { get; init; }

    public static AdmissionRefusal Of(BatchRefusal refusal) =>
        new(refusal.Error.ToErrorCode(), refusal.Message) { InvalidRecords = refusal.Records };
}

/// <param name="Recompressed">The batch in the topic's codec, which the receiver owns; null if it is unchanged or split.</param>
/// <param name="Split">The records to append now and the delayed ones; null if none is delayed.</param>
/// <param name="IsIndexed">It was checked as a batch of an indexed topic.</param>
internal readonly record struct AdmittedBatch(
    BatchLease? Recompressed, SplitBatch? Split, long MaxTimestamp, bool HasConditions, bool IsIndexed)
{
    public Append ToAppend(RequestId id, BatchLease batch, Acks acks, bool isAfterUnwritten, BatchTransaction? transaction) =>
        new(id, batch, acks)
        {
            IsAfterUnwritten = isAfterUnwritten,
            Transaction = transaction,
            Held = Split?.Held,
            RecordsSent = Split?.Records ?? 0,
            HasConditions = HasConditions,
            HasCheckedKeys = IsIndexed,
        };
}

/// <summary>The checks that a new batch passes before schema validation, whether it has come in a Produce request or through the Akka
/// gateway.</summary>
internal readonly struct ProduceAdmission(NodeServices node, ClientPermissions permissions)
{
    public string? TransactionalId { get; init; }

    /// <summary>The memory that a rewritten batch may take.</summary>
    public int BytesAvailable { get; init; } = int.MaxValue;

    public bool AcceptsZstd { get; init; } = true;

    /// <summary>The producer relies on its conditions, so they are refused by any topic that would not check them.</summary>
    public bool RequiresKeyIndex { get; init; }

    /// <summary>The partitioner that the controller has just fixed, which this node may not know yet.</summary>
    public string? Adopted { get; init; }

    /// <returns>Null if the partition takes new records.</returns>
    public static AdmissionRefusal? CheckWritable(NodeServices node, TopicPartition partition, PartitionRoute route) =>
        route.Settings.Link.WhyReadOnly(partition.Topic) is { } readOnly
            ? new(route.Settings.Link.WriteError, readOnly, route.Settings.Link.IsPromoting)
        : FullDisk.WhyRefused(node, partition) is { } shortage ? new(FullDisk.ErrorOf(node, partition), shortage, IsRetriable: true)
        : null;

    /// <returns>Null if the batch is admitted.</returns>
    public AdmissionRefusal? Admit(TopicPartition partition, TopicSettings topic, ReadOnlySpan<byte> bytes, out AdmittedBatch admitted)
    {
        admitted = default;
        if (BatchAdmission.Check(partition, topic, bytes, node.Clock, out var batch, out var times) is { } invalid)
        {
            return AdmissionRefusal.Of(invalid);
        }

        if (batch.Codec == CompressionCodec.Zstd && !AcceptsZstd)
        {
            return new(ErrorCode.UnsupportedCompressionType, null);
        }

        if (batch.IsTransactional && string.IsNullOrEmpty(TransactionalId))
        {
            return new(ErrorCode.InvalidTxnState, $"{partition}: a batch of a transaction, in a request without a transactional id");
        }

        if (SplitDelayed(partition, topic, batch, times, out var split) is { } undelayable)
        {
            return new(undelayable.Error, undelayable.Message, undelayable.IsRetriable) { Record = undelayable.Record };
        }

        var hasConditions = false;
        var problem = times.MayHaveCondition || topic.Keys.IsIndexed
            ? CheckKeys(partition, topic, batch, split is not null, out hasConditions)
            : null;
        if (problem is { Adopts: null })
        {
            return new(ErrorCode.InvalidRecord, problem.Message) { Record = problem.Record };
        }

        BatchLease? packed = null;
        if (split is null && BatchAdmission.Recompress(partition, topic, batch, BytesAvailable, out packed) is { } tooLarge)
        {
            return AdmissionRefusal.Of(tooLarge);
        }

        // Last, because a batch that is refused must not choose the partitioner.
        if (problem is not null)
        {
            packed?.Dispose();
            return new(ErrorCode.NotEnoughReplicas, problem.Message, IsRetriable: true) { Adopts = problem.Adopts };
        }

        admitted = new(packed, split, times.Newest, hasConditions, topic.Keys.IsIndexed);
        return null;
    }

    private DelayRefusal? SplitDelayed(
        TopicPartition partition, TopicSettings topic, BatchView batch, RecordTimes times, out SplitBatch? split)
    {
        split = null;
        times = times with { MayAskForDelay = times.MayAskForDelay && !CopyAdmission.IsMirrored(TransactionalId, batch) };
        return !DelayAdmission.MayBeDelayed(topic, times) ? null
            : new DelayAdmission(node.Metadata, node.TopicDefaults, permissions)
                .Split(partition, topic, batch, node.Clock.GetUtcNow().ToUnixTimeMilliseconds(), BytesAvailable, out split);
    }

    private ConditionProblem? CheckKeys(
        TopicPartition partition, TopicSettings topic, BatchView batch, bool isDelayed, out bool hasConditions)
    {
        var keys = topic.Keys;
        hasConditions = false;

        // A mirror copies the headers of another cluster, where they are data.
        if (!keys.IsIndexed && CopyAdmission.IsMirrored(TransactionalId, batch))
        {
            return null;
        }

        if (!keys.IsIndexed && !RequiresKeyIndex && (keys.IsDeclined || topic.Delivery.IsRetry || ConditionAdmission.AreCopies(batch)))
        {
            return null;
        }

        // The partition gets a new setting later than the node's metadata does.
        if (keys is { IsIndexed: true, Partitioner.Length: 0, Partitions: > 1 }
            && (Adopted ?? (node.Metadata.Current.Topic(partition.Topic) is { } image ? KeySettings.PartitionerIn(image.Configs) : null))
            is { } partitioner)
        {
            keys = keys with { Partitioner = partitioner };
        }

        return ConditionAdmission.Check(partition, keys, batch, isDelayed, out hasConditions);
    }
}
