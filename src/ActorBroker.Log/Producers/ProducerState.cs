using System.Runtime.CompilerServices;

namespace ActorBroker.Log;

/// <summary>What one idempotent or transactional producer last wrote to this log.</summary>
/// <remarks>Source: Kafka's producer state (KIP-98). Clients keep at most five requests in flight, so five batches are enough to know
/// every batch that can be sent again.</remarks>
internal sealed class ProducerState(long producerId, short epoch)
{
    public const int BatchesMax = 5;

    private const int NoSequence = -1;

    private LastBatches _batches;

    public long ProducerId { get; } = producerId;

    public short Epoch { get; private set; } = epoch;

    /// <summary>Sequence number of the last record; −1 when the next must be 0.</summary>
    public int LastSequence { get; private set; } = NoSequence;

    /// <summary>The clock's time of the last write, in ms since 1970; for expiry.</summary>
    public long LastWriteMs { get; set; }

    /// <summary>First offset of the open transaction; <see cref="Offset.None"/> when none is open.</summary>
    public Offset TransactionStart { get; private set; } = Offset.None;

    /// <summary>The transaction number in the last marker, see <see cref="TransactionEnd"/>; −1 if there was none.</summary>
    public long LastTransactionNumber { get; private set; } = -1;

    /// <summary>The offset of the marker that ended the last transaction.</summary>
    public Offset LastMarkerOffset { get; private set; } = Offset.None;

    public int BatchCount { get; private set; }

    /// <summary>Batch by age, the oldest first.</summary>
    public ProducerBatch this[int index]
    {
        get
        {
            Check.That(index >= 0 && index < BatchCount);
            return _batches[index];
        }
    }

    public KnownProducer Describe() => new(ProducerId, Epoch, LastSequence, LastWriteMs, TransactionStart)
    {
        LastTimestamp =
            BatchCount > 0 && _batches[BatchCount - 1] is var last && last.BaseOffset > LastMarkerOffset ? last.Timestamp : LastWriteMs,
        HasMarker = LastMarkerOffset != Offset.None,
    };

    /// <summary>Whether all of this state comes from batches that a cluster link copied from another cluster, whose producer IDs are
    /// unrelated. Those batches end at <paramref name="copiedEnd"/>.</summary>
    public bool IsBefore(Offset copiedEnd) => copiedEnd > Offset.Zero && TransactionStart == Offset.None && LastMarkerOffset < copiedEnd
        && (BatchCount == 0 || _batches[BatchCount - 1].BaseOffset < copiedEnd);

    /// <summary>Validates a client's batch by the rules of Kafka's idempotent producer.</summary>
    /// <param name="original">The batch that was sent before, for <see cref="AppendVerdict.Duplicate"/>.</param>
    public AppendVerdict Validate(short epoch, int firstSequence, int lastSequence, out ProducerBatch original, Offset copiedEnd = default)
    {
        original = default;
        if (epoch < Epoch) return AppendVerdict.InvalidProducerEpoch;
        if (firstSequence < 0) return AppendVerdict.Appended;    // written by a coordinator, which writes in order
        if (epoch > Epoch) return firstSequence == 0 ? AppendVerdict.Appended : AppendVerdict.OutOfOrderSequence;
        for (var i = 0; i < BatchCount; i++)
        {
            if (_batches[i].FirstSequence != firstSequence || _batches[i].LastSequence != lastSequence) continue;
            if (_batches[i].BaseOffset < copiedEnd) continue;
            original = _batches[i];
            return AppendVerdict.Duplicate;
        }

        var last = BatchCount > 0 && _batches[BatchCount - 1].BaseOffset < copiedEnd ? NoSequence : LastSequence;
        return firstSequence == Following(last) ? AppendVerdict.Appended : AppendVerdict.OutOfOrderSequence;
    }

    /// <summary>Whether a batch begins with a sequence number that a finished transaction has used in the same epoch.</summary>
    /// <remarks>librdkafka and kafkajs reuse the numbers of a batch whose response was lost before an abort. Such a batch is no duplicate,
    /// because the stored one is not part of its transaction. Nor can it be appended: it may be a late retry of the stored one.</remarks>
    public bool ReusesEndedSequence(BatchView batch, Offset copiedEnd)
    {
        if (batch.ProducerEpoch != Epoch || batch.BaseSequence < 0) return false;

        // A marker forced by an operator has no number and may not update LastMarkerOffset, so a transactional batch uses the
        // start of the open transaction.
        var endedBefore = !batch.IsTransactional ? LastMarkerOffset
            : TransactionStart == Offset.None ? new Offset(long.MaxValue) : TransactionStart;
        for (var i = 0; i < BatchCount && _batches[i].BaseOffset < endedBefore; i++)
        {
            if (_batches[i].BaseOffset >= copiedEnd && _batches[i].Covers(batch.BaseSequence)) return true;
        }

        return false;
    }

    /// <summary>Validates a transaction marker.</summary>
    /// <param name="original">The stored marker, for <see cref="AppendVerdict.Duplicate"/>.</param>
    public AppendVerdict Validate(short epoch, TransactionEnd end, out ProducerBatch original, Offset copiedEnd = default)
    {
        original = new ProducerBatch(NoSequence, NoSequence, LastMarkerOffset, LastMarkerOffset, -1);
        return end.TransactionNumber >= 0 && end.TransactionNumber <= LastTransactionNumber && LastMarkerOffset >= copiedEnd
            ? AppendVerdict.Duplicate
            : epoch < Epoch ? AppendVerdict.InvalidProducerEpoch
            : AppendVerdict.Appended;
    }

    /// <summary>Remembers a batch that is in the log.</summary>
    public void Append(short epoch, in ProducerBatch batch, bool isTransactional)
    {
        Check.That(batch.BaseOffset <= batch.LastOffset);
        StartEpoch(epoch);
        if (isTransactional && TransactionStart == Offset.None) TransactionStart = batch.BaseOffset;
        if (batch.FirstSequence < 0) return;
        if (BatchCount == BatchesMax)
        {
            for (var i = 1; i < BatchesMax; i++) _batches[i - 1] = _batches[i];
            BatchCount--;
        }

        _batches[BatchCount++] = batch;
        LastSequence = batch.LastSequence;
        Check.AtMost(BatchCount, BatchesMax);
    }

    /// <summary>A control batch ends the transaction and may bring a newer epoch; it has no sequence number.</summary>
    public void EndTransaction(short epoch, long number, Offset at)
    {
        StartEpoch(epoch);
        TransactionStart = Offset.None;
        if (number >= 0 || LastTransactionNumber < 0)
        {
            (LastTransactionNumber, LastMarkerOffset) = (number, at);    // the number drops only after markers from a cluster link
        }
    }

    /// <summary>Restores the state from a snapshot.</summary>
    public void Restore(
        int lastSequence, long lastWriteMs, Offset transactionStart, (long Number, Offset At) lastEnd, ReadOnlySpan<ProducerBatch> batches)
    {
        (LastTransactionNumber, LastMarkerOffset) = lastEnd;
        Check.AtMost(batches.Length, BatchesMax);
        (LastSequence, LastWriteMs, TransactionStart, BatchCount) = (lastSequence, lastWriteMs, transactionStart, batches.Length);
        for (var i = 0; i < batches.Length; i++) _batches[i] = batches[i];
    }

    /// <summary>The state that replaying from an offset would not restore, or null if there is none.</summary>
    /// <param name="offset">At most the last stable offset, so no transaction from before it is open.</param>
    public ProducerState? Before(Offset offset)
    {
        var count = 0;
        while (count < BatchCount && _batches[count].BaseOffset < offset) count++;
        var hasEnd = LastMarkerOffset != Offset.None && LastMarkerOffset < offset;
        if (count == 0 && !hasEnd) return null;
        var state = new ProducerState(ProducerId, Epoch);
        var lastSequence = count == 0 ? NoSequence : _batches[count - 1].LastSequence;
        state.Restore(
            lastSequence, LastWriteMs, Offset.None, hasEnd ? (LastTransactionNumber, LastMarkerOffset) : (-1, Offset.None),
            _batches[..count]);
        return state;
    }

    private static int Following(int sequence) => sequence == int.MaxValue ? 0 : sequence + 1;

    // The leader has already validated replicated batches, so even a lower epoch is accepted.
    private void StartEpoch(short epoch)
    {
        if (epoch == Epoch) return;
        (Epoch, LastSequence, BatchCount) = (epoch, NoSequence, 0);
    }

    [InlineArray(BatchesMax)]
    private struct LastBatches
    {
        private ProducerBatch _first;
    }
}
