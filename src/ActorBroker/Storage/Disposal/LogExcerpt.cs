using ActorBroker.Log;
using ActorBroker.Log.Files;

namespace ActorBroker.Storage.Disposal;

/// <summary>Copies a range of a log before it is dropped.</summary>
internal static class LogExcerpt
{
    /// <summary>Writes the intact batches to one segment file, which can be restored. Each damaged range gets a file beside it, for
    /// inspection: a batch also counts as damaged if another file is wrong about it, and this may be its last copy.</summary>
    /// <returns>The base offset of that segment.</returns>
    /// <exception cref="LogIOException">A disk operation failed.</exception>
    public static Offset Write(ILogFiles files, PartitionLog log, Offset from, Offset end, string path)
    {
        var first = from;
        using var copy = files.Open(path);
        copy.SetLength(0);
        for (var position = 0L; from < end;)
        {
            try
            {
                var read = log.Read(from, end, ByteSizes.MiB, firstBatchWhole: true);
                using var batches = read.Batches;
                if (batches is null) break;
                if (position == 0 && BatchView.ReadHeader(batches.Bytes.Span, batches.Length, out var batch) == BatchError.None)
                {
                    first = batch.BaseOffset;    // the range may begin inside a batch, or with damage
                }

                copy.Write(batches.Bytes.Span, position);
                (from, position) = (read.Next, position + batches.Length);
            }
            catch (LogCorruptException damage) when (damage.Range is { } range)
            {
                if (range.Bytes > 0 && files.FileExists(range.File)) WriteDamaged(files, range, Path.GetDirectoryName(path)!);
                from = Offset.Max(range.End, from + 1);
            }
        }

        copy.Flush();
        return first;
    }

    private static void WriteDamaged(ILogFiles files, DamagedRange range, string folder)
    {
        using var segment = files.OpenExisting(range.File);
        using var copy = files.Open(Path.Combine(folder, TrashFolder.NameOf(range.From.Value, RecordDisposal.CutSuffix)));
        var buffer = new byte[Math.Min(range.Bytes, ByteSizes.MiB)];
        for (var at = 0L; at < range.Bytes; at += buffer.Length)
        {
            var part = buffer.AsSpan(0, (int)Math.Min(buffer.Length, range.Bytes - at));
            copy.Write(part[..segment.Read(part, range.Position + at)], at);
        }

        copy.Flush();
    }
}
