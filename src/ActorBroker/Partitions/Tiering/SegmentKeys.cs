using ActorBroker.Log;

namespace ActorBroker.Partitions.Tiering;

/// <summary>The keys of a compacted remote segment, at about five bytes each. A compaction pass reads them to decide whether it can skip
/// the segment.</summary>
/// <remarks>The object with the keys has the segment's ID, so garbage collection keeps it exactly as long as the segment, even on nodes of
/// older versions.</remarks>
/// <param name="FirstTombstone">The offset of the first tombstone or marker; <see cref="long.MaxValue"/> if there is none.</param>
/// <param name="Fingerprints">Sorted. See <see cref="BatchCompactor.Fingerprints"/>.</param>
internal sealed record SegmentKeys(ObjectId Segment, long FirstTombstone, long[] Fingerprints)
{
    /// <summary>A <see cref="FirstTombstone"/> that has expired for every compaction pass, so that none skips the segment.</summary>
    private const long Uncompacted = -1;

    public bool HasTombstones => FirstTombstone < long.MaxValue;

    /// <summary>The lists of version 1.3 lack the keys of delayed records, whose batches count as markers.</summary>
    public bool HasAllKeys => FirstTombstone is Uncompacted or long.MaxValue;

    public static SegmentKeys OfUncompacted(ObjectId segment, ReadOnlySpan<byte> batches) =>
        Of(segment, batches) with { FirstTombstone = Uncompacted };

    public static SegmentKeys Of(ObjectId segment, ReadOnlySpan<byte> batches)
    {
        var fingerprints = BatchCompactor.Fingerprints(batches, out var firstTombstone);
        return new(segment, firstTombstone?.Value ?? long.MaxValue, fingerprints);
    }

    public static SegmentKeys Read(BinaryReader reader)
    {
        long last = 0;
        return new(ObjectId.Read(reader), reader.Long(), reader.Items(r => last += r.Long()));
    }

    public byte[] Encode() => RemoteCoding.Encode(writer =>
    {
        long last = 0;
        Segment.Write(writer);
        writer.Numbers(FirstTombstone);
        writer.Items(Fingerprints, each =>
        {
            writer.Numbers(each - last);
            last = each;
        });
    });
}
