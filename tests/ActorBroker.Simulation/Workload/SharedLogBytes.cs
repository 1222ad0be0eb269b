using ActorBroker.Log;
using ActorBroker.Testing;

namespace ActorBroker.Simulation.Workload;

/// <summary>A node's shared log, as it is on its disk.</summary>
internal static class SharedLogBytes
{
    public static readonly string FilePath = MemoryDisk.Native($"{Node.DataFolder}/{SharedLog.FileName}");

    private const int HeaderValues = 3;

    /// <summary>A size at which the ring is used again after 15 to 63 flushes.</summary>
    public static string SettingOf(int seed) => $"broker.storage.shared-log-size = {64 << (seed % 3)}k";

    /// <summary>What a file holds. A shared log loses the ends of its sectors, which would hide the batches that span them.</summary>
    public static byte[] PayloadOf(string path, byte[] bytes)
    {
        if (path != FilePath) return bytes;
        using var ring = new MemoryStream();
        for (var at = SharedLogFile.HeaderBytes; at + SharedLogSector.Bytes <= bytes.Length; at += SharedLogSector.Bytes)
        {
            ring.Write(bytes, at, SharedLogSector.PayloadBytes);
        }

        // A batch may continue at the ring's start.
        return [.. ring.ToArray(), .. ring.ToArray()];
    }

    /// <summary>Adds to a node's files the ends of its segments that so far are only in the shared log, as its next start would.</summary>
    /// <param name="files">By path; at least those of the logs in question.</param>
    public static SortedDictionary<string, byte[]> Replay(MemoryDisk disk, SortedDictionary<string, byte[]> files)
    {
        string[] tokens = [.. files.Keys.Where(path => Path.GetFileName(path) == SharedTailFile.FileName)];
        if (tokens.Length == 0) return files;

        var copy = new MemoryDisk();    // a read of the node's own disk would count as a call, and might fail
        copy.Replace(FilePath, disk.Peek(FilePath));
        var scan = SharedLogScan.Read(copy, FilePath);
        foreach (var path in tokens)
        {
            copy.Replace(path, files[path]);
            var (folder, enrolled) = (Path.GetDirectoryName(path)!, SharedTailFile.Read(copy, Path.GetDirectoryName(path)!)!);
            var segment = Path.Combine(folder, SegmentFileName.Of(enrolled.Segment, SegmentFileName.Log));
            foreach (var (position, bytes) in scan.EntriesOf(enrolled.Token))
            {
                if (files.GetValueOrDefault(segment) is { } stored && position <= stored.Length && stored.Length < position + bytes.Length)
                {
                    files[segment] = [.. stored, .. bytes.Span[(stored.Length - position)..]];
                }
            }
        }

        return files;
    }

    /// <summary>Whether the entries that are needed lie where an earlier lap has written.</summary>
    public static bool HasWrapped(byte[] bytes) => HeaderOf(bytes) is [> 0 and var sectors, var first, _] && first >= 2 * sectors;

    /// <summary>The positions of the writes that a replay would read, oldest first.</summary>
    public static IEnumerable<int> NeededGroupsIn(byte[] bytes)
    {
        if (HeaderOf(bytes) is not [var sectors, var first, _]) yield break;
        for (var number = first; number < first + sectors; number++)
        {
            var at = (int)SharedLogFile.PositionOf(number, sectors);
            if (at + SharedLogSector.Bytes <= bytes.Length && SharedLogSector.Read(bytes.AsSpan(at), number) is (0, _)) yield return at;
        }
    }

    private static long[]? HeaderOf(byte[] bytes) =>
        Checkpoint.Decode([.. bytes.Take(Checkpoint.SizeOf(HeaderValues))], CheckpointKind.SharedLog, HeaderValues);
}
