using ActorBroker.Log.Files;

namespace ActorBroker.Log;

/// <summary>A file that keeps <see cref="RecoveryReport.MayLackTail"/> set at the next opening, in case the process ends before the
/// log's owner has durably recorded that records may be missing. Unless it is empty, it also keeps
/// <see cref="RecoveryReport.HasCutDamage"/>, and <see cref="RecoveryReport.LostEnd"/> if that is known.</summary>
internal static class LostTail
{
    public const string FileName = "tail.lost";

    /// <summary>Durable.</summary>
    public static void Mark(ILogFiles files, string folder, bool hasCutDamage, Offset? lostEnd) => files.Replace(
        Path.Combine(folder, FileName), hasCutDamage ? Checkpoint.Encode(CheckpointKind.LostEnd, (lostEnd ?? Offset.None).Value) : []);

    /// <returns><see cref="Offset.None"/> if it is unknown.</returns>
    public static Offset ReadLostEnd(ILogFiles files, string folder) =>
        Checkpoint.Read(files, Path.Combine(folder, FileName), CheckpointKind.LostEnd, 1, out _) is [var end] ? new(end) : Offset.None;

    public static bool HasCutDamage(ILogFiles files, string folder) => files.ReadAll(Path.Combine(folder, FileName)) is { Length: > 0 };

    /// <summary>Keeps the bytes behind a segment's last batch. Intact batches may follow the damage there, and be the last copy.</summary>
    /// <returns>The name of the copy.</returns>
    public static string CopyCutBytes(ILogFiles files, string folder, Segment segment)
    {
        var name = SegmentFileName.Of(segment.End, SegmentFileName.Log) + SegmentFileName.TruncatedSuffix;
        using var copy = files.Open(Path.Combine(folder, name));
        var buffer = new byte[64 * ByteSizes.KiB];
        for (long at = 0, length = segment.Log.Length - segment.SizeInBytes; at < length; at += buffer.Length)
        {
            var part = buffer.AsSpan(0, (int)Math.Min(buffer.Length, length - at));
            segment.Log.Read(part, segment.SizeInBytes + at);
            copy.Write(part, at);
        }

        copy.Flush();
        return name;
    }

    public static void Clear(ILogFiles files, string folder) => files.DeleteFile(Path.Combine(folder, FileName));
}
