using System.Buffers.Binary;
using System.Collections.Immutable;
using ActorBroker.Kafka.Messages;
using ActorBroker.Kafka.Wire;
using ActorBroker.Messages;

namespace ActorBroker.Transactions;

/// <summary>The records of <c>__transaction_state</c>, in Kafka's formats: int16 version, then the body; a null value deletes the
/// key.</summary>
internal static class TransactionRecords
{
    private const short KeyVersion = 0;
    private const short ValueVersion = 1;

    public static byte[] KeyOf(string transactionalId)
    {
        using var writer = new WireWriter();
        writer.WriteInt16(KeyVersion);
        new TransactionLogKey { TransactionalId = transactionalId }.Write(writer, KeyVersion);
        return writer.ToArray();
    }

    public static byte[] ValueOf(TransactionState state)
    {
        using var writer = new WireWriter();
        writer.WriteInt16(ValueVersion);
        new TransactionLogValue
        {
            ProducerId = state.ProducerId,
            ProducerEpoch = state.Epoch,
            PreviousProducerId = state.FormerProducerId,
            PreviousProducerEpoch = state.FormerEpoch,
            NextProducerId = state.NextProducerId,
            TransactionTimeoutMs = (int)state.Timeout.TotalMilliseconds,
            TransactionStatus = (sbyte)state.Status,
            TransactionPartitions =
            [
                .. state.Partitions.GroupBy(partition => partition.Topic, StringComparer.Ordinal)
                    .OrderBy(topic => topic.Key, StringComparer.Ordinal)
                    .Select(
                        topic => new TransactionLogValue.PartitionsSchema
                        {
                            Topic = topic.Key,
                            PartitionIds = [.. topic.Select(partition => partition.Partition).Order()],
                        }),
            ],
            TransactionLastUpdateTimestampMs = state.UpdatedAt,
            TransactionStartTimestampMs = state.StartedAt,
            ClientTransactionVersion = (short)(state.HasBumpedEpoch ? 2 : 0),
        }.Write(writer, ValueVersion);
        return writer.ToArray();
    }

    /// <returns>Null if the key is malformed or has an unknown version.</returns>
    public static string? ReadKey(ReadOnlyMemory<byte> key)
    {
        if (key.Length < sizeof(short) || BinaryPrimitives.ReadInt16BigEndian(key.Span) != KeyVersion)
        {
            return null;
        }

        var reader = new WireReader(key[sizeof(short)..]);
        var read = TransactionLogKey.Read(ref reader, KeyVersion);
        return reader.Error == WireError.None ? read.TransactionalId : null;
    }

    /// <returns>Null if the value is malformed or has an unknown version.</returns>
    public static TransactionState? ReadValue(ReadOnlyMemory<byte> value)
    {
        if (value.Length < sizeof(short) || BinaryPrimitives.ReadUInt16BigEndian(value.Span) > ValueVersion)
        {
            return null;
        }

        var reader = new WireReader(value[sizeof(short)..]);
        var read = TransactionLogValue.Read(ref reader, BinaryPrimitives.ReadInt16BigEndian(value.Span));
        if (reader.Error != WireError.None || !Enum.IsDefined((TransactionStatus)read.TransactionStatus))
        {
            return null;
        }

        return new TransactionState(
            read.ProducerId,
            read.ProducerEpoch,
            TimeSpan.FromMilliseconds(read.TransactionTimeoutMs),
            (TransactionStatus)read.TransactionStatus,
            (read.TransactionPartitions ?? []).SelectMany(
                topic => topic.PartitionIds.Select(partition => new TopicPartition(topic.Topic, partition))).ToImmutableHashSet(),
            read.TransactionStartTimestampMs,
            read.TransactionLastUpdateTimestampMs)
        {
            FormerProducerId = read.PreviousProducerId,
            FormerEpoch = read.PreviousProducerEpoch,
            NextProducerId = read.NextProducerId,
            HasBumpedEpoch = read.ClientTransactionVersion >= 2,
        };
    }
}
