using System.Globalization;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions.Repair;

namespace ActorBroker.Scrubbing;

/// <summary>Finds the segments of a passivated replica, whose directory it lists only when the log has changed.</summary>
internal sealed class ClosedSegments(ScrubContext node, TopicPartition name)
{
    private (Offset Start, Offset End, Offset[] Bases)? _files;

    /// <returns>Null if no file holds the next offset.</returns>
    public SegmentCheck? Open(ScrubTarget log, Offset next)
    {
        var (files, folder) = (node.Storage.Files, node.FolderOf(name));
        if (_files is not { } known || (known.Start, known.End) != (log.Start, log.End))
        {
            _files = known = (log.Start, log.End, [.. files.ListFiles(folder).Select(BaseOffsetOf).OfType<Offset>()]);
        }

        var at = Array.FindLastIndex(known.Bases, each => each <= next);
        var end = at + 1 < known.Bases.Length ? known.Bases[at + 1] : log.End;
        return at < 0 ? null : SegmentCheck.OfFile(files, folder, known.Bases[at], end);
    }

    private static Offset? BaseOffsetOf(string file) => file.Length == 24 && file.EndsWith(".log", StringComparison.Ordinal)
        && long.TryParse(file.AsSpan(..20), NumberStyles.None, CultureInfo.InvariantCulture, out var offset) ? new Offset(offset) : null;
}
