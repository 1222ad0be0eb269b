namespace ActorBroker.Connect.Capture;

/// <summary>The changes of tables without a key while one view of them is read. They cannot be matched with rows, so they wait in memory
/// for the last row of their table.</summary>
internal sealed class HeldChanges(ChangeCapture capture)
{
    private const long BytesMax = 64 * ByteSizes.MiB;
    private readonly Dictionary<uint, Queue<Change>> _byTable = [];
    private long _bytes;

    /// <summary>Whether the stream must not continue, because no more changes can wait.</summary>
    public bool IsFull => _bytes > BytesMax;

    public void Add(in Change change)
    {
        if (!_byTable.TryGetValue(change.Table.Id, out var held)) _byTable[change.Table.Id] = held = [];
        held.Enqueue(change);
        Count(Change.BytesOf(change.Before) + Change.BytesOf(change.After));
    }

    /// <summary>Counts memory that the snapshot keeps for a change, against the same limit.</summary>
    public void Count(long bytes) => _bytes += bytes;

    /// <summary>Adds a table's changes to the batch, until that is full.</summary>
    /// <returns>Whether none is left.</returns>
    public bool Publish(SourceTable table)
    {
        if (!_byTable.TryGetValue(table.Id, out var held)) return true;
        while (!capture.Progress.Batch.IsFull && held.TryDequeue(out var change)) capture.Add(change);
        return held.Count == 0;
    }
}
