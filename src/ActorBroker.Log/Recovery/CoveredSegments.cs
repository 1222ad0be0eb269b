using ActorBroker.Log.Files;

namespace ActorBroker.Log;

/// <summary>Finds the segment files that compaction has merged into an earlier one, and that a copy of the directory has kept, as
/// <c>rsync</c> without <c>--delete</c> does. They have records whose tombstones may be gone.</summary>
/// <remarks>A merged segment keeps the name of its first part, and a log's segments leave no gaps. So a file that begins inside another
/// segment is always the older of the two.</remarks>
internal static class CoveredSegments
{
    /// <param name="firstBase">A file before this offset may itself be a leftover, and covers nothing.</param>
    /// <exception cref="LogCorruptException">Segments overlap, and no segment continues the one that covers others.</exception>
    public static List<SegmentFile> Find(ILogFiles files, string folder, List<SegmentFile> segments, Offset firstBase)
    {
        List<SegmentFile> covered = [];
        for (var i = 0; i < segments.Count - 1; i++)
        {
            var (segment, next) = (segments[i], segments[i + 1]);
            if (segment.BaseOffset < firstBase || EndByHeaders(files, folder, segment) <= next.BaseOffset) continue;
            var end = VerifiedEnd(files, segment);
            if (end <= next.BaseOffset) continue;    // it is damaged, which the rest of recovery reports

            var successor = segments.FindIndex(i + 1, each => each.BaseOffset == end);
            if (successor < 0)
            {
                throw new LogCorruptException(next.Path, 0, $"the segment overlaps the one before it, which ends at offset {end}");
            }

            covered.AddRange(segments[(i + 1)..successor]);
            i = successor - 1;
        }

        return covered;
    }

    /// <summary>Reads only the headers from the last index entry on, because every opening of a compacted log does it.</summary>
    private static Offset EndByHeaders(ILogFiles files, string folder, SegmentFile segment)
    {
        using var file = files.Open(segment.Path);
        var indexed = LastIndexedPosition(files, folder, segment);
        var end = indexed > 0 && indexed < segment.SizeInBytes ? EndFrom(indexed) : Offset.None;
        return end == Offset.None ? EndFrom(0) : end;

        Offset EndFrom(int position)
        {
            using var walk = new BatchWalk(file, position, segment.SizeInBytes, Offset.None, BatchWalk.NearbyChunkBytes);
            while (walk.MoveNext())
            {
            }

            return walk.Problem is null ? walk.NextOffset : Offset.None;
        }
    }

    private static int LastIndexedPosition(ILogFiles files, string folder, SegmentFile segment)
    {
        var path = Path.Combine(folder, SegmentFileName.Of(segment.BaseOffset, SegmentFileName.OffsetIndex));
        if (!files.FileExists(path)) return 0;
        using var index = new OffsetIndex(files, path, segment.BaseOffset, isNew: false);
        return index.Count == 0 ? 0 : index[index.Count - 1].Position;
    }

    /// <returns><see cref="Offset.None"/> unless every batch is intact.</returns>
    private static Offset VerifiedEnd(ILogFiles files, SegmentFile segment)
    {
        using var file = files.Open(segment.Path);
        using var walk = new BatchWalk(file, 0, segment.SizeInBytes, segment.BaseOffset, BatchWalk.SequentialChunkBytes);
        while (walk.MoveNext() && walk.ReadFullBatch())
        {
        }

        return walk.Problem is null ? walk.NextOffset : Offset.None;
    }
}
