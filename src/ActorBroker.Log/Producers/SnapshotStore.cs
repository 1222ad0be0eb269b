using ActorBroker.Log.Files;

namespace ActorBroker.Log;

/// <summary>The producer snapshots in a log's folder: the newest two. Each is written when a segment is rolled and when the log is closed,
/// so that opening replays the headers of one segment at most.</summary>
/// <remarks>Owner: the log. The folder is listed only once, because it may hold very many segments.</remarks>
internal sealed class SnapshotStore(ILogFiles files, string folder)
{
    /// <summary>The second newest is there for a truncation that goes back before the newest.</summary>
    private const int SnapshotsMax = 2;

    /// <summary>The snapshot offsets in ascending order; null until the directory is listed.</summary>
    private List<Offset>? _knownOffsets;

    /// <summary>The offset of the newest snapshot that is known to be flushed, together with the log up to that offset. That snapshot is
    /// kept until a newer one is flushed.</summary>
    private Offset _durable = Offset.None;

    /// <summary>The newest snapshot, if it has producers and a power failure could lose it; otherwise <see cref="Offset.None"/>.</summary>
    public Offset Unflushed { get; private set; } = Offset.None;

    private List<Offset> KnownOffsets => _knownOffsets ??= Find();

    /// <summary>Whether the producer state of the batches before an offset survives a power failure even if those batches are
    /// deleted.</summary>
    public bool IsDurableBefore(Offset offset) => Unflushed == Offset.None || _durable >= offset;

    /// <summary>Opens the unflushed snapshot, if any, so that it is flushed with the log. The caller releases the file, and calls
    /// <see cref="Flushed"/> after the flush.</summary>
    public SharedFile? OpenUnflushed() => Unflushed == Offset.None ? null : new SharedFile(files.Open(PathOf(Unflushed)));

    public void Flushed(Offset offset)
    {
        _durable = KnownOffsets.Contains(offset) ? Offset.Max(_durable, offset) : _durable;
        Unflushed = Unflushed == offset ? Offset.None : Unflushed;
    }

    /// <summary>Writes a snapshot; durable with the log's next flush. One that a crash tore is recognised and ignored.</summary>
    /// <param name="deferred">Takes over the deletion of older snapshots, if it is given.</param>
    public void Write(ProducerTable table, Offset offset, DeferredWrites? deferred = null)
    {
        if (IsIncomplete(table)) return;
        using (var file = files.Open(PathOf(offset)))
        {
            var bytes = ProducerSnapshot.Encode(table, offset);
            file.Write(bytes, 0);
            file.SetLength(bytes.Length);
        }

        MarkUnflushed(table, offset);
        Added(offset, deferred);
    }

    public void WriteDurably(ProducerTable table, Offset offset)
    {
        if (IsIncomplete(table)) return;
        files.Replace(PathOf(offset), ProducerSnapshot.Encode(table, offset));
        (_durable, Unflushed) = (offset, Offset.None);
        Added(offset);
    }

    /// <summary>Whether the log would be left with snapshots of uncommitted batches only, if it began at this offset.</summary>
    public bool HasOnlyUncommittedFrom(Offset first, Offset committed) =>
        KnownOffsets.Exists(offset => offset > committed) && !KnownOffsets.Exists(offset => first <= offset && offset <= committed);

    /// <summary>Adds a snapshot that is older than the newest, durably.</summary>
    public void WriteOlderSnapshot(ProducerTable table, Offset offset)
    {
        if (IsIncomplete(table)) return;
        files.Replace(PathOf(offset), ProducerSnapshot.Encode(table, offset));
        Added(offset);
    }

    /// <summary>Writes the owner's copy of a snapshot, if no file has the producers of the deleted segments.</summary>
    public void RestoreFrom(LogFacts facts, Offset firstSegment, Offset end, AbortedIndex aborted)
    {
        var table = new ProducerTable();
        if (firstSegment <= facts.FirstSegment && facts.FirstSegment <= end
            && ProducerSnapshot.TryDecode(facts.Producers, facts.FirstSegment, table)
            && Read(new ProducerTable(), end, aborted) < facts.FirstSegment)
        {
            Clear();
            WriteDurably(table, facts.FirstSegment);
        }
    }

    /// <summary>Requires that no power failure can have torn a snapshot. A crash or a full disk leaves only an empty file.</summary>
    /// <exception cref="LogCorruptException">Every snapshot with the producers of the deleted segments is damaged.</exception>
    public void RequireIntact(Offset firstSegment, Offset end, AbortedIndex aborted)
    {
        if (firstSegment > Offset.Zero && Read(new ProducerTable(), end, aborted) < firstSegment
            && KnownOffsets.Where(offset => firstSegment <= offset && offset <= end).Select(PathOf)
                .FirstOrDefault(path => ProducerSnapshot.HasDamagedProducers(files.ReadAll(path))) is { } damaged)
        {
            throw new LogCorruptException(
                damaged, 0, "the producers' state is lost. If no other replica has it, delete this file; a retry may then be stored twice");
        }
    }

    /// <summary>As <see cref="Load"/> into an empty table, but deletes nothing.</summary>
    public Offset Read(ProducerTable table, Offset end, AbortedIndex? aborted) => Enumerable.Reverse(KnownOffsets).FirstOrDefault(
        offset => offset <= end && files.ReadAll(PathOf(offset)) is { } bytes && ProducerSnapshot.TryDecode(bytes, offset, table, aborted),
        Offset.None);

    /// <summary>Loads the newest usable snapshot at or below <paramref name="end"/> into the table, which is cleared first. Unusable
    /// ones and those above <paramref name="end"/> are deleted.</summary>
    /// <returns>The offset it covers, <see cref="Offset.None"/> when there is no snapshot to use.</returns>
    public Offset Load(ProducerTable table, Offset end, List<string> unusable)
    {
        table.Clear();
        for (var i = KnownOffsets.Count - 1; i >= 0; i--)
        {
            var offset = KnownOffsets[i];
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
        while (KnownOffsets.Count > 0) Remove(KnownOffsets.Count - 1);
    }

    /// <summary>The log restarts at this offset, where a snapshot from the leader may be waiting.</summary>
    public void KeepOnly(Offset offset)
    {
        for (var i = KnownOffsets.Count - 1; i >= 0; i--)
        {
            if (KnownOffsets[i] != offset) Remove(i);
        }
    }

    /// <summary>The replay skipped damaged batches. Such a table is not saved, because later replays would take it for complete.</summary>
    private static bool IsIncomplete(ProducerTable table) => table.MissingFrom != Offset.None;

    private string PathOf(Offset offset) => Path.Combine(folder, SegmentFileName.Of(offset, SegmentFileName.ProducerSnapshot));

    private void MarkUnflushed(ProducerTable table, Offset offset) => Unflushed = table.All.Count > 0 ? offset : Offset.None;

    private void Added(Offset offset, DeferredWrites? deferred = null)
    {
        if (!KnownOffsets.Contains(offset)) KnownOffsets.Insert(KnownOffsets.Count(other => other < offset), offset);
        for (var i = KnownOffsets.Count - SnapshotsMax - 1; i >= 0; i--)
        {
            if (KnownOffsets[i] != _durable || Unflushed == Offset.None) Remove(i, deferred);
        }
    }

    private void Remove(int index, DeferredWrites? deferred = null)
    {
        var path = PathOf(KnownOffsets[index]);
        if (deferred is null) files.DeleteFile(path);
        else deferred.Add(() => files.DeleteFile(path));
        _durable = _durable == KnownOffsets[index] ? Offset.None : _durable;
        Unflushed = Unflushed == KnownOffsets[index] ? Offset.None : Unflushed;
        KnownOffsets.RemoveAt(index);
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
