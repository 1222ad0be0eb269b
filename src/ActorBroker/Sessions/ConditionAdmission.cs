using System.Text;
using ActorBroker.Controller;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Messages.Delivery;
using ActorBroker.Topics;

namespace ActorBroker.Sessions;

/// <param name="Record">The index of the record at fault.</param>
/// <param name="Adopts">The partitioner that the topic must adopt before it can accept the batch; null if the refusal is final.</param>
internal sealed record ConditionProblem(int Record, string Message, string? Adopts = null);

/// <summary>Refuses the conditional records that a partition cannot check, and the records that would give a key of an indexed topic a
/// second partition, and so a second sequence of versions.</summary>
/// <remarks>Until a topic has a partitioner, it stores only keys that both partitioners put into the same partition. So neither choice
/// hides a record.</remarks>
internal static class ConditionAdmission
{
    /// <summary>The controller accepts only a topic's first choice.</summary>
    public static ConfigureTopic Adoption(RequestId id, string topic, string partitioner) =>
        new(id, topic, [new SettingChange(KeyNames.Partitioner, SettingOperation.Set, partitioner)], false, false);

    /// <param name="batch">Has passed <see cref="BatchAdmission.Check"/>.</param>
    /// <param name="isDelayed">Some of the batch's records are delayed.</param>
    /// <param name="hasConditions">Whether any record has the header.</param>
    public static ConditionProblem? Check(
        TopicPartition partition, KeySettings topic, BatchView batch, bool isDelayed, out bool hasConditions)
    {
        var count = topic.Partitions;
        var (fitsMurmur2, fitsCrc32) = (topic.Partitioner != KeyNames.Crc32Partitioner, topic.Partitioner != KeyNames.Murmur2Partitioner);
        var (deciding, willConflict) = (0, false);
        using var records = new RecordReader(batch);
        hasConditions = false;
        foreach (var record in records)
        {
            var expected = VersionHeaders.Expected(record);
            var isConditional = expected != VersionHeaders.Absent;
            hasConditions |= isConditional;
            if (isConditional && WhyUncheckable(partition, topic, batch, isDelayed, record, expected) is { } problem)
            {
                return new(
                    record.OffsetDelta,
                    $"{partition}: record {record.OffsetDelta} has the header {KeyNames.ExpectedVersion}, but {problem}");
            }

            if (count == 1 || record.Key.IsNull || (!isConditional && record.Key.Span.SequenceEqual(KeyNames.TruncateKey)))
            {
                continue;
            }

            var key = record.Key.Span;
            var isMurmur2 = topic.Partitioner != KeyNames.Crc32Partitioner && Fits(KeyNames.Murmur2Partitioner, key);
            var isCrc32 = topic.Partitioner != KeyNames.Murmur2Partitioner && Fits(KeyNames.Crc32Partitioner, key);
            (fitsMurmur2, fitsCrc32) = (fitsMurmur2 && isMurmur2, fitsCrc32 && isCrc32);
            if (!fitsMurmur2 && !fitsCrc32)
            {
                return new(record.OffsetDelta, $"{partition}: record {record.OffsetDelta} {Misplaced(topic.Partitioner, key, count)}");
            }

            // Without a partitioner, such a key has no records yet. A batch that expects some chooses nothing: the partition refuses it.
            willConflict |= isMurmur2 != isCrc32 && expected > deciding++;
        }

        if (count == 1 || topic.Partitioner.Length > 0 || fitsMurmur2 == fitsCrc32 || willConflict)
        {
            return null;
        }

        var adopts = fitsMurmur2 ? KeyNames.Murmur2Partitioner : KeyNames.Crc32Partitioner;
        return new(0, $"{partition}: the topic is choosing its {KeyNames.Partitioner}; send the batch again", adopts);

        bool Fits(string partitioner, ReadOnlySpan<byte> key) => KeyPartitioner.PartitionOf(partitioner, key, count) == partition.Partition;
    }

    /// <summary>Whether each record with the header is a retry or a dead letter. Its own topic has stored that header as data, because an
    /// index would have replaced it.</summary>
    public static bool AreCopies(BatchView batch)
    {
        using var records = new RecordReader(batch);
        foreach (var record in records)
        {
            if (VersionHeaders.Expected(record) != VersionHeaders.Absent && !HasOrigin(record)) return false;
        }

        return true;
    }

    private static bool HasOrigin(in Record record)
    {
        foreach (var header in record.Headers)
        {
            if (Ascii.Equals(header.KeyUtf8, DeadLetterHeaders.Origin) || Ascii.Equals(header.KeyUtf8, RetryHeaders.Origin)) return true;
        }

        return false;
    }

    private static string? WhyUncheckable(
        TopicPartition partition, KeySettings topic, BatchView batch, bool isDelayed, in Record record, long expected) =>
        !topic.IsIndexed ? $"the topic has no key index: set {KeyNames.Index}=true. If the header is no condition, rename it, or set "
            + $"{KeyNames.Index}=false{(topic.IsInterrupted ? $" and {KeyNames.Interrupted}=false" : "")}"
        : topic.IsMisplaced ? KeySettings.ProblemIn(partition.Topic, topic.Status)
        : batch.IsTransactional ? "conditions are not supported in transactions: use an idempotent producer"
        : isDelayed ? "conditions are not supported for delayed records, or in a batch with them"
        : record.Key.IsNull ? "it has no key"
        : expected == VersionHeaders.Malformed ? "the header must occur once, with a decimal number of 1 to 18 digits as its text"
        : null;

    /// <summary>The .NET producer recognizes "because the topic has key.partitioner=", and routes the batch again.</summary>
    private static string Misplaced(string partitioner, ReadOnlySpan<byte> key, int count) => partitioner.Length == 0
        ? $"is not in its key's partition, which {KeyNames.Index}=true needs: use the default partitioner of Java or of librdkafka"
        : $"has a key that belongs in partition {KeyPartitioner.PartitionOf(partitioner, key, count)}, because the topic has "
            + $"{KeyNames.Partitioner}={partitioner}: name no other partition, and "
            + (partitioner == KeyNames.Murmur2Partitioner
                ? "in librdkafka, set partitioner=murmur2_random"
                : "use librdkafka's default partitioner, or the CRC-32 of the key modulo the partition count");
}
