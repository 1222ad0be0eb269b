namespace ActorBroker.Log;

/// <summary>Collects the batches of a segment that pass verification, but whose records cannot be decoded.</summary>
internal static class UndecodableRanges
{
    /// <summary>A range is decoded again before each attempt to repair it, which blocks its log.</summary>
    private const int BytesMax = ByteSizes.MiB;

    /// <summary>Adjacent batches form one range, because the repair of each range rewrites the segment.</summary>
    public static bool CanExtendAt(this List<DamagedRange> ranges, Offset next) =>
        ranges is [.., { IsUndecodable: true, Bytes: < BytesMax } last] && last.End == next;

    public static void AddIfUndecodable(this List<DamagedRange> ranges, BatchView batch, string file, int position)
    {
        if (BatchCheck.IsDecodable(batch)) return;
        if (ranges.CanExtendAt(batch.BaseOffset))
        {
            ranges[^1] = ranges[^1] with { End = batch.NextOffset, Bytes = ranges[^1].Bytes + batch.SizeInBytes };
            return;
        }

        const string Reason = "the records cannot be decoded, although their CRC is valid";
        ranges.Add(new(batch.BaseOffset, batch.NextOffset, file, position, batch.SizeInBytes, Reason) { IsUndecodable = true });
    }
}
