using ActorBroker.Log.Files;

namespace ActorBroker.Log;

/// <summary>The producer snapshots in a log's folder: the newest two. Each is written when a segment is rolled and when the log is closed,
/// so that opening replays the headers of one segment at most.</summary>
/// <remarks>Owner: the log. The folder is listed once: it may hold very many segments.</remarks>
internal sealed class SnapshotStore(ILogFiles files, string folder)
{
    /// <summary>The second newest is there for a truncation that goes back before the newest.</summary>
    private const int SnapshotsMax = 2;

    /// <summary>Offsets, the newest last; null: not looked for yet.</summary>
    private List<Offset>? _found;

    private List<Offset> Found => _found ??= Find();

    /// <summary>Writes a snapshot; not durable by itself: one that a crash tore is recognised and ignored.</summary>
    public void Write(ProducerTable table, Offset offset)
    {
        using (var file = files.Open(PathOf(offset)))
        {
            var bytes = ProducerSnapshot.Encode(table, offset);
            file.Write(bytes, 0);
            file.SetLength(bytes.Length);
        }

        Added(offset);
    }

    public void WriteDurably(ProducerTable table, Offset offset)
    {
        files.Replace(PathOf(offset), ProducerSnapshot.Encode(table, offset));
        Added(offset);
    }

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
                if (files.ReadAll(PathOf(offset)) is { } bytes && ProducerSnapshot.TryDecode(bytes, offset, table)) return offset;
                unusable.Add(Path.GetFileName(PathOf(offset)));
            }

            Remove(i);
        }

        return Offset.None;
    }

    /// <summary>Deletes all snapshots: what they tell of is gone.</summary>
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

    private void Added(Offset offset)
    {
        if (!Found.Contains(offset)) Found.Add(offset);
        while (Found.Count > SnapshotsMax) Remove(0);
    }

    private void Remove(int index)
    {
        files.DeleteFile(PathOf(Found[index]));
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
