namespace ActorBroker.Log;

/// <summary>Adds the keys of one segment to the key map, starting at an offset.</summary>
internal sealed class MapStep : CleaningStep
{
    private readonly SealedFile _segment;
    private readonly Offset _from;
    private readonly KeyMap _keys;
    private readonly AbortedRecords _aborted;
    private int _position;
    private Offset _next;

    public MapStep(SealedFile segment, Offset from, KeyMap keys, AbortedRecords aborted) =>
        (_segment, _from, _keys, _aborted, _next, End) = (segment, from, keys, aborted, segment.BaseOffset, from);

    /// <summary>All records below this offset are mapped.</summary>
    public Offset End { get; private set; }

    /// <summary>The key map filled up at <see cref="End"/>.</summary>
    public bool IsStopped { get; private set; }

    public override bool Advance(int bytes)
    {
        var enough = (long)_position + bytes;
        using var walk = new BatchWalk(_segment.File, _position, _segment.SizeInBytes, _next, BatchWalk.SequentialChunkBytes);
        while (_position < enough && walk.MoveNextVerified(_segment.End, _segment.Epochs))
        {
            var batch = walk.Current;
            if (batch.NextOffset > _from && !MapKeys(batch))
            {
                IsStopped = true;
                return false;
            }

            (_position, _next) = (walk.Position + batch.SizeInBytes, batch.NextOffset);
            End = Offset.Max(End, _next);
        }

        return walk.Problem is not null ? throw walk.Failure() : _next < _segment.End;
    }

    public override void Dispose() => _segment.Dispose();

    private bool MapKeys(BatchView batch)
    {
        if (batch.IsControl || _aborted.Has(batch)) return true;

        // An undecodable batch supersedes nothing, not even by its first records, because a repair gives it up as a whole.
        using var records = new RecordReader(batch);
        if (records.FindError() != BatchError.None) return true;
        foreach (var record in records)
        {
            if (record.Offset < _from || record.Key.IsNull) continue;
            if (!_keys.TryAdd(record.Key.Span, record.Offset))
            {
                End = record.Offset;
                return false;
            }
        }

        return true;
    }
}
