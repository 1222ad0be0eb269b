namespace ActorBroker.Partitions.Tiering;

/// <summary>A remote segment, or a page that lists segments. It counts for [Base, End) only, even if the object holds more.</summary>
/// <param name="Length">The size of the object.</param>
/// <param name="Bytes">The size of its batches.</param>
/// <param name="MaxTimestamp">−1 if no record has a timestamp.</param>
/// <param name="NewestMs">The time that retention counts from; the upload time if timestamps are missing.</param>
internal readonly record struct RemoteExtent(ObjectId Id, int Length, long Base, long End, long Bytes, long MaxTimestamp, long NewestMs)
{
    /// <summary>The size of a segment's index, which precedes its batches.</summary>
    public int IndexLength => (int)(Length - Bytes);

    public static RemoteExtent OfPage(ObjectId id, int length, IReadOnlyList<RemoteExtent> segments) => new(
        id, length, segments[0].Base, segments[^1].End, segments.Sum(each => each.Bytes), segments.Max(each => each.MaxTimestamp),
        segments.Max(each => each.NewestMs));

    public static RemoteExtent[] ReadAll(BinaryReader reader) =>
        reader.Items(r => new RemoteExtent(ObjectId.Read(r), r.Int(), r.Long(), r.Long(), r.Long(), r.Long(), r.Long()));

    public static void WriteAll(BinaryWriter writer, IReadOnlyCollection<RemoteExtent> extents) => writer.Items(extents, each =>
    {
        each.Id.Write(writer);
        writer.Numbers(each.Length, each.Base, each.End, each.Bytes, each.MaxTimestamp, each.NewestMs);
    });

    /// <summary>The extents that overlap [from, end), cut off at <paramref name="end"/>.</summary>
    public static RemoteExtent[] Within(IEnumerable<RemoteExtent> extents, long from, long end) =>
        [.. extents.Where(each => each.End > from && each.Base < end).Select(each => each with { End = Math.Min(each.End, end) })];
}
