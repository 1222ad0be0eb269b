using ActorBroker.Log.Files;

namespace ActorBroker.Log;

/// <summary>The producer snapshots in a log's folder: the newest two. Each is written when a segment is rolled and when the log is closed,
/// so that opening replays the headers of one segment at most.</summary>
/// <remarks>Owner: the log. The folder is listed once: it may hold very many segments.</remarks>
internal sealed class SnapshotStore(ILogFiles files, string folder)
{
    /// <summary>The second newest is there for a truncation that goes back before the newest.</summary>
    private const int SnapshotsMax = 2;

    /// <summary>The snapshot offsets in ascending order; null until the directory is listed.</summary>
    private List<Offset>? _found;

    /// <summary>The newest that is known to be on the disk, with the log up to it. It stays until a newer one is.</summary>
    private Offset _durable = Offset.None;

    /// <summary>The newest snapshot, if it has producers and a power failure could lose it; otherwise <see cref="Offset.None"/>.</summary>
    public Offset Unflushed { get; private set; } = Offset.None;

    private List<Offset> Found => _found ??= Find();

    /// <summary>Whether the producers of the batches before an offset survive a power failure without those batches.</summary>
    public bool IsDurableBefore(Offset offset) => Unflushed == Offset.None || _durable >= offset;

    /// <summary>For a flush of the log, which then calls <see cref="Flushed"/>. The caller releases it.</summary>
    public SharedFile? OpenUnflushed() => Unflushed == Offset.None ? null : new SharedFile(files.Open(PathOf(Unflushed)));

    public void Flushed(Offset offset)
    {
        _durable = Found.Contains(offset) ? Offset.Max(_durable, offset) : _durable;
        Unflushed = Unflushed == offset ? Offset.None : Unflushed;
    }

    /// <summary>Writes a snapshot; durable with the log's next flush. One that a crash tore is recognised and ignored.</summary>
    public void Write(ProducerTable table, Offset offset)
    {
        using (var file = files.Open(PathOf(offset)))
        {
            var bytes = ProducerSnapshot.Encode(table, offset);
            file.Write(bytes, 0);
            file.SetLength(bytes.Length);
        }

        MarkUnflushed(table, offset);
        Added(offset);
    }

    public void WriteDurably(ProducerTable table, Offset offset)
    {
        files.Replace(PathOf(offset), ProducerSnapshot.Encode(table, offset));
        (_durable, Unflushed) = (offset, Offset.None);
        Added(offset);
    }

    /// <summary>Whether the log would be left with snapshots of uncommitted batches only, if it began at this offset.</summary>
    public bool HasOnlyUncommittedFrom(Offset first, Offset committed) =>
        Found.Exists(offset => offset > committed) && !Found.Exists(offset => first <= offset && offset <= committed);

    /// <summary>Adds a snapshot that is older than the newest, durably.</summary>
    public void WriteEarlier(ProducerTable table, Offset offset)
    {
        files.Replace(PathOf(offset), ProducerSnapshot.Encode(table, offset));
        Added(offset);
    }

    /// <summary>As <see cref="Load"/> into an empty table, but deletes nothing.</summary>
    public Offset Read(ProducerTable table, Offset end, AbortedTransactions? aborted) => Enumerable.Reverse(Found).FirstOrDefault(
        offset => offset <= end && files.ReadAll(PathOf(offset)) is { } bytes && ProducerSnapshot.TryDecode(bytes, offset, table, aborted),
        Offset.None);

    /// <summary>Loads the newest usable snapshot at or below <paramref name="end"/> into the table, which is cleared first. Unusable
    /// ones and those above <paramref name="end"/> are deleted.</summary>
    /// <returns>The offset it covers, <see cref="Offset.None"/> when there is no snapshot to use.</returns>
    public Offset Load(ProducerTable table, Offset end, List<string> unusable)
    {
        table.Clear();
        for (var i = Found.Count - 1; i >= 0; i--)
        {
            var offset = Found[i];
            if (offset <= end)
            {
                if (files.ReadAll(PathOf(offset)) is { } bytes && ProducerSnapshot.TryDecode(bytes, offset, table))
                {
                    MarkUnflushed(table, offset);    // a killed process may have left it in the page cache
                    return offset;
                }

                unusable.Add(Path.GetFileName(PathOf(offset)));
            }

            Remove(i);
        }

        return Offset.None;
    }

    public void Clear()
    {
        while (Found.Count > 0) Remove(Found.Count - 1);
    }

    /// <summary>The log restarts at this offset, where a snapshot from the leader may be waiting.</summary>
    public void KeepOnly(Offset offset)
    {
        for (var i = Found.Count - 1; i >= 0; i--)
        {
            if (Found[i] != offset) Remove(i);
        }
    }

    private string PathOf(Offset offset) => Path.Combine(folder, SegmentFileName.Of(offset, SegmentFileName.ProducerSnapshot));

    private void MarkUnflushed(ProducerTable table, Offset offset) => Unflushed = table.All.Count > 0 ? offset : Offset.None;

    private void Added(Offset offset)
    {
        if (!Found.Contains(offset)) Found.Insert(Found.Count(other => other < offset), offset);
        for (var i = Found.Count - SnapshotsMax - 1; i >= 0; i--)
        {
            if (Found[i] != _durable || Unflushed == Offset.None) Remove(i);
        }
    }

    private void Remove(int index)
    {
        files.DeleteFile(PathOf(Found[index]));
        _durable = _durable == Found[index] ? Offset.None : _durable;
        Unflushed = Unflushed == Found[index] ? Offset.None : Unflushed;
        Found.RemoveAt(index);
    }

    private List<Offset> Find()
    {
        var found = new List<Offset>();
        foreach (var name in files.ListFiles(folder))
        {
            if (SegmentFileName.TryParse(name, SegmentFileName.ProducerSnapshot, out var offset)) found.Add(offset);
        }

        return found;
    }
}
