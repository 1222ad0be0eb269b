using System.Buffers.Binary;
using static ActorBroker.BatchHeaderLayout;

namespace ActorBroker.Log;

/// <summary>
/// Internal control records for leader changes, membership and delayed delivery. Consumers receive an empty batch instead, like one left by
/// compaction, because some clients skip control records only when they expect transactions.
/// </summary>
/// <remarks>
/// The replacement is still a control batch. Given a response with only an empty data batch, librdkafka assumes that its fetch limit is too
/// small for the next record and eventually reports that to the application.
/// </remarks>
internal static class OwnRecords
{
    /// <summary>Whether the batch is an internal control batch. Transaction markers are not, because consumers need them.</summary>
    public static bool IsOwn(in BatchView batch) => batch.IsControl && !batch.IsTransactional;

    /// <summary>Whether consumers receive an empty batch instead. This includes a producer's batch whose records are all delayed, which is
    /// stored empty to keep its sequence numbers.</summary>
    public static bool IsReplaced(in BatchView batch) =>
        IsOwn(batch) || (batch.RecordCount == 0 && batch.ProducerId >= 0 && !batch.IsControl);

    /// <summary>Copies the batches, and replaces each one for which <c>IsReplaced</c> is true with an empty control batch at the same
    /// offsets.</summary>
    /// <param name="batches">Whole batches; disposed.</param>
    public static BatchLease Without(BatchLease batches)
    {
        using var given = batches;
        var (buffer, length) = (BufferPool<byte>.Shared.Rent(given.Length), 0);
        for (var rest = given.Bytes.Span; !rest.IsEmpty;)
        {
            Check.That(BatchView.ReadHeader(rest, rest.Length, out var batch) == BatchError.None);
            var size = batch.SizeInBytes;
            var isReplaced = IsReplaced(batch);
            rest[..(isReplaced ? PayloadAt : size)].CopyTo(buffer.AsSpan(length));
            length += isReplaced ? Empty(buffer.AsSpan(length)) : size;
            rest = rest[size..];
        }

        return BatchLease.Over(buffer, length);
    }

    /// <returns>The size of the emptied batch.</returns>
    private static int Empty(Span<byte> batch)
    {
        BinaryPrimitives.WriteInt16BigEndian(batch[AttributesAt..], ControlBit);
        BinaryPrimitives.WriteInt64BigEndian(batch[ProducerIdAt..], -1);
        BinaryPrimitives.WriteInt16BigEndian(batch[ProducerEpochAt..], -1);
        BinaryPrimitives.WriteInt32BigEndian(batch[BaseSequenceAt..], -1);
        BinaryPrimitives.WriteInt32BigEndian(batch[RecordCountAt..], 0);
        BinaryPrimitives.WriteInt32BigEndian(batch[LengthAt..], PayloadAt - BytesBeforeLengthCounts);
        BinaryPrimitives.WriteUInt32BigEndian(batch[CrcAt..], Crc32C.Of(batch[CrcFrom..PayloadAt]));
        return PayloadAt;
    }
}
