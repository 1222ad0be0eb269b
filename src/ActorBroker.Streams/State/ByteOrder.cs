namespace ActorBroker.Streams.State;

/// <summary>Compares keys lexicographically, as unsigned bytes.</summary>
internal sealed class ByteOrder : IComparer<byte[]>, IEqualityComparer<byte[]>
{
    public static readonly ByteOrder Instance = new();

    /// <summary>The keys of a set that are in [from, end).</summary>
    /// <param name="end">Null for no upper bound.</param>
    public static IEnumerable<byte[]> Within(SortedSet<byte[]> keys, byte[] from, byte[]? end)
    {
        var last = end ?? keys.Max;
        return last is null || Instance.Compare(from, last) > 0
            ? []
            : keys.GetViewBetween(from, last).Where(key => end is null || !Instance.Equals(key, end));
    }

    public int Compare(byte[]? x, byte[]? y) => x.AsSpan().SequenceCompareTo(y);

    public bool Equals(byte[]? x, byte[]? y) => x.AsSpan().SequenceEqual(y);

    public int GetHashCode(byte[] obj)
    {
        var hash = default(HashCode);
        hash.AddBytes(obj);
        return hash.ToHashCode();
    }
}
