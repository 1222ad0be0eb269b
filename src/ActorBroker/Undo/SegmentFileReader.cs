using ActorBroker.Log;
using ActorBroker.Log.Files;
using ActorBroker.Storage.Disposal;

namespace ActorBroker.Undo;

/// <summary>Reads batches from the segment files of a directory that takes no appends, and needs no index.</summary>
/// <remarks>Owner: <see cref="TrashReader"/>.</remarks>
internal sealed class SegmentFileReader(ILogFiles files, TrashFolder trash)
{
    /// <summary>With its headers, a response still fits a pooled buffer of 4 MiB.</summary>
    public const int WindowBytes = (4 * ByteSizes.MiB) - (8 * ByteSizes.KiB);

    private const int CursorsMax = 1000;

    /// <summary>Where the last read of each file has ended, so that a sequential read skips nothing.</summary>
    private readonly Dictionary<string, (long Offset, long Position, long Length)> _cursors = [];

    /// <summary>Whole, verified batches from the first one that ends after the offset. Damage hides the rest of its file.</summary>
    /// <param name="buffer">Holds the result, unless the first batch is larger.</param>
    /// <returns>Empty if there are none.</returns>
    public ReadOnlyMemory<byte> Read(string folder, long offset, Memory<byte> buffer)
    {
        var segments = trash.OffsetsIn(folder, TrashFolder.SegmentSuffix);
        return segments.Skip(Array.FindLastIndex(segments, each => each <= offset))
            .Select(segment => ReadFile(Path.Combine(folder, TrashFolder.NameOf(segment, TrashFolder.SegmentSuffix)), offset, buffer))
            .FirstOrDefault(batches => !batches.IsEmpty);
    }

    /// <returns>The bytes of the intact batches, how many of them lie before the offset, and the offset after the last batch.</returns>
    public static (int Intact, int Skipped, long Next) Scan(ReadOnlySpan<byte> bytes, long offset)
    {
        var (skipped, next) = (0, offset);
        var batches = new BatchSequence(bytes, int.MaxValue);
        while (batches.MoveNext())
        {
            next = batches.Current.NextOffset.Value;
            skipped = next <= offset ? batches.BytesRead : skipped;
        }

        return (batches.BytesRead, skipped, next);
    }

    /// <summary>Call it when files may have been rewritten.</summary>
    public void ForgetPositions() => _cursors.Clear();

    private ReadOnlyMemory<byte> ReadFile(string path, long offset, Memory<byte> buffer)
    {
        using var file = files.OpenExisting(path);

        // An erasure or a repair may have rewritten the file of a hidden topic.
        var continues = _cursors.Remove(path, out var cursor) && (cursor.Offset, cursor.Length) == (offset, file.Length);
        for (var position = continues ? cursor.Position : 0; ;)
        {
            var window = ReadAt(file, position, buffer);
            if (BatchView.ReadHeader(window.Span, Topics.TopicSetting.BatchBytesMax, out var first) == BatchError.None && !first.IsWhole)
            {
                window = ReadAt(file, position, new byte[Math.Min(first.SizeInBytes, file.Length - position)]);
            }

            var (intact, skipped, next) = Scan(window.Span, offset);
            position += intact;
            if (intact == 0 || skipped < intact)
            {
                if (_cursors.Count == CursorsMax) _cursors.Clear();
                _cursors[path] = (next, position, file.Length);
                return window[skipped..intact];
            }
        }
    }

    private static Memory<byte> ReadAt(ILogFile file, long position, Memory<byte> buffer) => buffer[..file.Read(buffer.Span, position)];
}
