using ActorBroker.Log.Files;

namespace ActorBroker.Log;

/// <summary>Tracks how far a log is compacted, and when. A tombstone expires some time after everything before it was compacted.</summary>
/// <remarks>Owner: the log. If the checkpoint is lost, the whole log is compacted again and tombstones are retained longer.</remarks>
internal sealed class CleanerCheckpoint(ILogFiles files, string folder)
{
    public const string FileName = "cleaned.checkpoint";

    /// <summary>The number of compaction times kept. A tombstone between two of them is dated by the later one.</summary>
    private const int MomentsMax = 8;

    private const int ValueCount = 2 + (2 * MomentsMax);

    private readonly List<(Offset To, long AtMs)> _moments = [];
    private bool _isLoaded;
    private Offset _to = Offset.Zero;
    private Offset _firstTombstone = Offset.None;

    /// <summary>No record before this offset is superseded by another one before it.</summary>
    public Offset To
    {
        get
        {
            Load();
            return _to;
        }
    }

    /// <summary>The first retained tombstone, or <see cref="Offset.None"/>.</summary>
    public Offset FirstTombstone
    {
        get
        {
            Load();
            return _firstTombstone;
        }
    }

    /// <summary>The offset below which the log has been compacted for at least the given time.</summary>
    public Offset CleanFor(TimeSpan time, UpkeepTime now)
    {
        Load();
        var end = Offset.Zero;
        for (var i = 0; i < _moments.Count; i++)
        {
            // A time in the future was recorded before a clock correction, and is reset to now.
            var (to, atMs) = _moments[i] = now.IsFuture(_moments[i].AtMs) ? (_moments[i].To, now.NowMs) : _moments[i];
            if (now.DeletionMs - atMs >= time.TotalMilliseconds) end = Offset.Max(end, to);
        }

        return end;
    }

    /// <summary>Durable: other replicas may rely on it.</summary>
    public void Cleaned(Offset to, Offset firstTombstone, long nowMs)
    {
        Load();
        if (to > _to)
        {
            _moments.Add((to, nowMs));
            if (_moments.Count > MomentsMax) ForgetOne();
        }

        (_to, _firstTombstone) = (Offset.Max(_to, to), firstTombstone);
        Span<long> values = stackalloc long[ValueCount];
        values.Clear();
        (values[0], values[1]) = (_to.Value, _firstTombstone.Value);
        for (var i = 0; i < _moments.Count; i++) (values[2 + (2 * i)], values[3 + (2 * i)]) = (_moments[i].To.Value, _moments[i].AtMs);
        files.Replace(Path.Combine(folder, FileName), Checkpoint.Encode(CheckpointKind.Cleaned, values));
    }

    /// <summary>Resets the state when the log is replaced with another replica's records.</summary>
    public void Clear()
    {
        files.DeleteFile(Path.Combine(folder, FileName));
        _moments.Clear();
        (_isLoaded, _to, _firstTombstone) = (true, Offset.Zero, Offset.None);
    }

    /// <summary>Drops the entry that is closest in time to its successor.</summary>
    private void ForgetOne()
    {
        var (least, index) = (long.MaxValue, 0);
        for (var i = 0; i + 1 < _moments.Count; i++)
        {
            var distance = _moments[i + 1].AtMs - _moments[i].AtMs;
            if (distance < least) (least, index) = (distance, i);
        }

        _moments.RemoveAt(index);
    }

    /// <summary>Loads lazily, because most logs are never compacted.</summary>
    private void Load()
    {
        if (_isLoaded) return;
        _isLoaded = true;
        if (Checkpoint.Read(files, Path.Combine(folder, FileName), CheckpointKind.Cleaned, ValueCount, out _) is not { } values) return;
        (_to, _firstTombstone) = (new Offset(values[0]), new Offset(values[1]));
        for (var i = 2; i < values.Length && values[i] > 0; i += 2) _moments.Add((new Offset(values[i]), values[i + 1]));
    }
}
