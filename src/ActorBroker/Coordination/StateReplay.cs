using ActorBroker.Log;

namespace ActorBroker.Coordination;

/// <summary>One pass over a coordinator's log: decodes its records, and tracks what could not be read.</summary>
/// <remarks>An unreadable record is harmless once a later one replaces its key, because compaction would remove it too.</remarks>
internal sealed class StateReplay
{
    private readonly Dictionary<string, Offset> _unreadable = [];
    private string? _damage;

    /// <summary>Why the replayed state is incomplete; null: it is complete.</summary>
    public string? Problem => _damage
        ?? (_unreadable.Count > 0 ? $"the record at offset {_unreadable.Values.Min()} is damaged or has a newer format" : null);

    /// <param name="apply">Receives a copy of the key and value, and the offset; returns false if it cannot read them.</param>
    public void Each(BatchView batch, Func<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>?, Offset, bool> apply)
    {
        using var records = new RecordReader(batch);
        while (records.MoveNext())
        {
            var record = records.Current;
            var value = record.Value.IsNull ? (ReadOnlyMemory<byte>?)null : record.Value.Span.ToArray();
            if (!apply(record.Key.Span.ToArray(), value, record.Offset))
            {
                _unreadable[Convert.ToHexString(record.Key.Span)] = record.Offset;
            }
            else if (_unreadable.Count > 0 && !batch.IsTransactional)
            {
                _unreadable.Remove(Convert.ToHexString(record.Key.Span));
            }
        }

        RecordError(records.Error, batch.BaseOffset);
    }

    public void RecordError(BatchError error, Offset at)
    {
        if (error != BatchError.None)
        {
            _damage ??= $"the batch at offset {at} is damaged ({error})";
        }
    }
}
