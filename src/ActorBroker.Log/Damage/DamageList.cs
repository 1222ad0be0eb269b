namespace ActorBroker.Log;

/// <summary>The damaged ranges that a log's segments have found, and the leader epoch history against which the segments verify their
/// batches.</summary>
/// <remarks>Not thread-safe; only its log uses it.</remarks>
/// <param name="isKept">Whether the log tolerates damage and lists it for repair. If false, any damage makes the log unusable.</param>
internal sealed class DamageList(bool isKept)
{
    /// <summary>A disk with more damage than this is not worth repairing in place.</summary>
    private const int CountMax = 4096;

    private List<DamagedRange>? _ranges;

    public bool IsKept => isKept;

    /// <summary>Null until the epoch history has been recovered while the log is opened.</summary>
    public EpochHistory? Epochs { get; set; }

    /// <summary>In offset order.</summary>
    public IReadOnlyList<DamagedRange> Ranges => _ranges ?? (IReadOnlyList<DamagedRange>)[];

    /// <summary>Counts the changes of <see cref="Ranges"/>.</summary>
    public int Version { get; private set; }

    /// <summary>The first range that overlaps [from, end).</summary>
    public DamagedRange? Find(Offset from, Offset end)
    {
        if (_ranges is null) return null;

        // A read asks for each batch, so this is a binary search, for the first range that ends after the offset.
        var (low, high) = (0, _ranges.Count);
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = _ranges[middle].End <= from ? (middle + 1, high) : (low, middle);
        }

        return low < _ranges.Count && _ranges[low].From < end ? _ranges[low] : null;
    }

    /// <summary>Adds a range, which replaces any ranges that it overlaps.</summary>
    /// <exception cref="LogCorruptException">The log has too many damaged ranges.</exception>
    public void Add(DamagedRange range)
    {
        Check.That(range.From < range.End);
        Remove(range.From, range.End);
        if ((_ranges ??= []).Count >= CountMax)
        {
            throw new LogCorruptException(range.File, range.Position, $"{range.Reason}, and {CountMax} other ranges are damaged too");
        }

        _ranges.Insert(_ranges.FindLastIndex(other => other.From < range.From) + 1, range);
        Version++;
    }

    public void Remove(Offset from, Offset end)
    {
        if (Find(from, end) is not null)
        {
            _ranges!.RemoveAll(range => range.Overlaps(from, end));
            Version++;
        }
    }
}
