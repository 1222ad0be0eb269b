using System.Runtime.CompilerServices;
using ActorBroker.Client.Consuming;
using ActorBroker.Log;

namespace ActorBroker.Client;

/// <summary>Records of a partition, a stretch at a time, for who reads here and there and needs no consumer.</summary>
internal static class PartitionRecords
{
    private const int StretchBytes = 256 * ByteSizes.KiB;

    /// <summary>Reads a stretch. Where the log begins behind <paramref name="from"/>, the stretch is that gap.</summary>
    /// <returns>Its records, and where it ends: at <paramref name="from"/> if there is nothing to read now.</returns>
    /// <exception cref="OffsetOutOfRangeException">The partition ends before that offset.</exception>
    public static async Task<(IReadOnlyList<RawRecord> Records, Offset End)> ReadRecordsAsync(
        this BrokerAdmin admin, PartitionBatches batches, Offset from, CancellationToken ct)
    {
        BatchSlice slice;
        try
        {
            slice = await batches.ReadAsync(from, StretchBytes, ct: ct).ConfigureAwait(false);
        }
        catch (OffsetOutOfRangeException)
        {
            var start = (await admin.OffsetsAsync([batches.Partition], OffsetSpec.Earliest, ct: ct).ConfigureAwait(false))[batches.Partition].Offset;
            if (start <= from) throw;
            return ([], start);
        }

        List<RawRecord> records = [];
        var cursor = new RecordCursor<byte[]?, byte[]?>(Deserializers.Default<byte[]?>(), Deserializers.Default<byte[]?>());
        var partition = new AssignedPartition(batches.Partition, Start.At(from), StretchBytes);
        foreach (var piece in slice.Pieces)
        {
            cursor.Load(new Chunk(partition, piece, slice.Next));
            while (cursor.Next() is { } record) records.Add(record);
        }

        return (records, slice.Next);
    }

    /// <summary>The records from one offset to before another, as far as they can be read now.</summary>
    public static async IAsyncEnumerable<IEnumerable<RawRecord>> ReadStretchesAsync(
        this BrokerAdmin admin, PartitionBatches batches, Offset from, Offset end, [EnumeratorCancellation] CancellationToken ct)
    {
        while (from < end)
        {
            var (records, next) = await admin.ReadRecordsAsync(batches, from, ct).ConfigureAwait(false);
            if (next == from) yield break;
            yield return records.Where(record => record.Offset < end);
            from = next;
        }
    }
}
