using ActorBroker.Log;
using ActorBroker.Partitions.Tiering;
using ActorBroker.Replication;

namespace ActorBroker.Partitions.Repair;

/// <summary>Answers another replica's <see cref="CopyRequest"/>, in any role.</summary>
internal static class CopyServer
{
    /// <param name="epoch">This replica's Raft epoch.</param>
    public static CopyResponse Respond(CopyRequest request, PartitionLog log, int epoch)
    {
        var (from, offsets) = (new Offset(request.Offset), log.Offsets);

        // Commits of different epochs can disagree after an accepted loss or a power failure of a majority.
        var sameUpTo = Offset.Max(MatchedEnd(request, log), request.CommittedIn == epoch ? offsets.HighWatermark : from);
        var end = Offset.Min(new Offset(request.End), sameUpTo);
        var response = new CopyResponse(
            request.TopicId, request.Partition, request.CorrelationId, CopyStatus.NotReplicated, log.CleanedTo.Value, request.End);
        if (from < offsets.Start)
        {
            return response with { Status = CopyStatus.Deleted, Resumes = offsets.Start.Value };
        }

        try
        {
            using var batches = from < end ? log.Read(from, end, ByteSizes.MiB, firstBatchWhole: true).Batches : null;
            if (batches is not null && !BatchCheck.IsDecodable(SegmentIndex.HeaderAt(batches.Bytes.Span, 0)))
            {
                log.Damage.Verify(from, from + 1);
                return response with { Status = CopyStatus.Damaged, Resumes = (log.Damage.Find(from, from + 1)?.End ?? from + 1).Value };
            }

            return batches is null ? response : response with { Status = CopyStatus.Copied, Bytes = batches.Bytes.ToArray() };
        }
        catch (LogCorruptException cause) when (cause.Range is { } range)
        {
            return response with { Status = CopyStatus.Damaged, Resumes = range.End.Value };
        }
    }

    /// <summary>Both logs have the records of the anchor's epoch from one leader, so they are equal as far as both have that epoch, even
    /// if this log does not reach the anchor.</summary>
    private static Offset MatchedEnd(CopyRequest request, PartitionLog log)
    {
        if (request.AnchorEpoch < 0)
        {
            return Offset.None;
        }

        var epoch = new LeaderEpoch(request.AnchorEpoch);
        var end = Offset.Min(log.EndOfEpoch(epoch).EndOffset, new Offset(request.Anchor + 1));
        return end > Offset.Zero && log.EpochAt(end + -1) == epoch ? end : Offset.None;
    }
}
