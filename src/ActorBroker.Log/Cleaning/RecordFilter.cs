namespace ActorBroker.Log;

/// <summary>Which records compaction leaves: the last one of each key, and tombstones and the markers of transactions for some
/// time.</summary>
/// <param name="start">The log start offset.</param>
/// <param name="tombstonesEnd">Tombstones below this offset are removed.</param>
/// <param name="aborted">Aborted records are removed at once and supersede nothing.</param>
/// <param name="lastOfProducers">Last offsets of the batches that producers wrote last.</param>
internal sealed class RecordFilter(KeyMap keys, Offset start, Offset tombstonesEnd, AbortedRecords aborted, HashSet<Offset> lastOfProducers)
{
    public bool Keeps(Record record) =>
        record.Offset >= start && !record.Key.IsNull && !keys.HasLater(record.Key.Span, record.Offset)
            && !(record.Value.IsNull && record.Offset < tombstonesEnd);

    public bool IsAborted(BatchView batch) => aborted.Has(batch);

    /// <param name="marker">Removed only after all replicas have removed its transaction's records or made them non-transactional.</param>
    public bool KeepsMarker(BatchView marker) => marker.BaseOffset >= tombstonesEnd;

    public bool IsLastOfProducer(BatchView batch) => batch.ProducerId >= 0 && lastOfProducers.Contains(batch.LastOffset);
}
