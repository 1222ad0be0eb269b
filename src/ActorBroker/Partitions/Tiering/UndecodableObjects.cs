using System.Buffers;
using System.Collections.Immutable;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Partitions.Tiering;

/// <summary>The uploaded batches that a leader has found undecodable, until an operator gives them up or retention deletes them.</summary>
/// <remarks>Their checksums are valid, so no replica has a better copy. Any thread.</remarks>
internal sealed class UndecodableObjects
{
    public const string Reason = "the records in the object store cannot be decoded";

    /// <summary>A later scrub finds the rest.</summary>
    private const int RangesMax = 1024;

    private ImmutableArray<(Offset From, Offset End)> _ranges = [];

    /// <summary>In offset order.</summary>
    public ImmutableArray<(Offset From, Offset End)> Ranges => _ranges;

    /// <param name="batches">Whole and verified.</param>
    public static ImmutableArray<(Offset From, Offset End)> In(ReadOnlySpan<byte> batches)
    {
        List<(Offset, Offset)> found = [];
        foreach (var batch in new BatchSequence(batches, int.MaxValue))
        {
            if (!BatchCheck.IsDecodable(batch)) found.Add((batch.BaseOffset, batch.NextOffset));
        }

        return Join(found);
    }

    /// <summary>Uploads the segments of these ranges again, with empty batches in place of the undecodable ones.</summary>
    public static async Task GiveUpAsync(ManifestEditor editor, ImmutableArray<(Offset From, Offset End)> ranges)
    {
        var (objects, cancel) = (editor.Objects, editor.Cancel);
        var replaced = await editor.SegmentsAsync(ranges[0].From.Value, ranges[^1].End.Value)
            .Where(each => ranges.Any(range => range.From.Value < each.End && each.Base < range.End.Value)).ToListAsync(cancel);
        List<RemoteExtent> added = [];
        foreach (var segment in replaced)
        {
            using var batches = await objects.DownloadAsync(segment, cancel);
            var aborted = (await objects.IndexAsync(segment, cancel)).Aborted;
            added.Add(await editor.PutInsteadAsync(segment, Without(batches.Bytes.Span, ranges), aborted));
        }

        await editor.ReplaceAsync(replaced, added);
    }

    public void Add(ImmutableArray<(Offset From, Offset End)> found) =>
        ImmutableInterlocked.Update(ref _ranges, known => Join(known.Concat(found).OrderBy(range => range.From)));

    /// <summary>Forgets the offsets [from, end).</summary>
    public void Remove(Offset from, Offset end) => ImmutableInterlocked.Update(ref _ranges, known => Join(known.SelectMany(
        range => new[] { (range.From, Offset.Min(range.End, from)), (Offset.Max(range.From, end), range.End) })));

    public void Clear() => _ranges = [];

    /// <summary>The first undecodable offset from the given one on; null if none is known.</summary>
    public Offset? FirstFrom(Offset from)
    {
        foreach (var range in _ranges)
        {
            if (from < range.End) return Offset.Max(from, range.From);
        }

        return null;
    }

    /// <summary>The text of the alarm, if there is one.</summary>
    public IEnumerable<string> Describe(TopicPartition name) => _ranges.Take(1).Select(range =>
        $"offsets {range.From}..{range.End + -1}: {Reason}. Give them up with "
        + $"`actorbroker topics repair {name.Topic} --partition {name.Partition} --accept-loss`");

    private static ImmutableArray<(Offset From, Offset End)> Join(IEnumerable<(Offset From, Offset End)> ordered)
    {
        List<(Offset From, Offset End)> joined = [];
        foreach (var range in ordered.Where(range => range.From < range.End))
        {
            if (joined is [.., var last] && range.From <= last.End) joined[^1] = (last.From, Offset.Max(last.End, range.End));
            else joined.Add(range);
        }

        return [.. joined.Take(RangesMax)];
    }

    private static ReadOnlyMemory<byte> Without(ReadOnlySpan<byte> batches, ImmutableArray<(Offset From, Offset End)> ranges)
    {
        var kept = new ArrayBufferWriter<byte>(batches.Length);
        for (var at = 0; at < batches.Length;)
        {
            var batch = SegmentIndex.HeaderAt(batches, at);
            var (from, end) = (batch.BaseOffset, batch.NextOffset);
            kept.Write(!BatchCheck.IsDecodable(batch) && ranges.Any(range => range.From < end && from < range.End)
                ? new BatchWriter { BaseOffset = from, LastOffsetDelta = batch.LastOffsetDelta, Epoch = batch.Epoch }.ToArray()
                : batch.Bytes);
            at += batch.SizeInBytes;
        }

        return kept.WrittenMemory;
    }
}
