
namespace ActorBroker.Client.Producing;

/// <summary>A partition's closed batches in order, and the rules for sending them without duplicates or reordering. It has no clock and
/// does no I/O.</summary>
/// <remarks>
/// <para>The rules of an idempotent producer:</para>
/// <list type="bullet">
/// <item>A batch gets its sequence numbers when it is first sent, and keeps them as long as it may have been written.</item>
/// <item>The oldest waiting batch goes first. The window from the oldest unacknowledged batch to the newest sent never exceeds the limit
/// (5), because the broker deduplicates only that many.</item>
/// <item>After an error, and with a new producer ID or epoch, only one batch is in flight until it is written, because a broker accepts any
/// sequence number from an unknown producer.</item>
/// <item>A failed batch leaves a sequence gap. If it was certainly not written and no later batch has numbers, its numbers are reused.
/// Otherwise, once nothing is in flight, the epoch is bumped and the sequence restarts: batches that were certainly not written are
/// renumbered, and the others fail too. The broker rejects late requests with the old epoch.</item>
/// </list>
/// <para>Without idempotence, a retry can write duplicates, or reorder batches if several are in flight.</para>
/// </remarks>
internal sealed class PartitionQueue(int inFlightMax, bool isIdempotent)
{
    private readonly List<QueuedBatch> _batches = [];
    private long _producerId = -1;
    private short _epoch;
    private int _nextSequence;
    private long _nextOrdinal;
    private bool _isConfirmed = !isIdempotent;
    private bool _mustBumpEpoch;
    private bool _isOutOfEpochs;

    /// <summary>The number of unfinished batches.</summary>
    public int Count => _batches.Count;

    public int InFlight { get; private set; }

    /// <summary>Whether the producer ID's epochs are exhausted. <see cref="Next"/> then returns null until it is called with a new
    /// ID.</summary>
    public bool NeedsNewProducerId => _isOutOfEpochs;

    /// <summary>The unfinished batches, oldest first.</summary>
    public IReadOnlyList<QueuedBatch> Batches => _batches;

    private int Limit => _isConfirmed ? inFlightMax : 1;

    public void Add(QueuedBatch batch)
    {
        Check.That(batch.State == BatchState.Waiting && !batch.IsNumbered);
        batch.Ordinal = _nextOrdinal++;
        _batches.Add(batch);
    }

    /// <summary>The batch to send now; null: none.</summary>
    /// <param name="producerId">The current producer ID; −1 if there is none yet.</param>
    public QueuedBatch? Next(long producerId)
    {
        if (InFlight >= Limit || (_mustBumpEpoch && InFlight > 0) || (_isOutOfEpochs && producerId == _producerId))
        {
            return null;
        }

        var next = FirstWaiting();
        if (next is null || next.Ordinal - _batches[0].Ordinal >= Limit)
        {
            return null;
        }

        return isIdempotent && producerId < 0 && !next.IsNumbered ? null : next;
    }

    /// <summary>Marks the batch from <see cref="Next"/> as in flight, and assigns its sequence numbers if necessary.</summary>
    /// <returns>True if the batch must be encoded, because it is new or renumbered.</returns>
    public bool MarkInFlight(QueuedBatch batch, long producerId)
    {
        Check.That(batch.State == BatchState.Waiting);
        batch.State = BatchState.InFlight;
        batch.Attempts++;
        InFlight++;
        if (batch.IsNumbered || !isIdempotent)
        {
            return batch.Attempts == 1;
        }

        // Keep an ID until its epochs run out: only a higher epoch of the same ID fences the requests still in flight.
        if (_producerId < 0 || _isOutOfEpochs)
        {
            (_producerId, _epoch, _nextSequence, _isConfirmed, _isOutOfEpochs) = (producerId, 0, 0, false, false);
        }

        Check.That(_producerId >= 0);
        (batch.ProducerId, batch.ProducerEpoch, batch.BaseSequence) = (_producerId, _epoch, _nextSequence);
        _nextSequence = After(_nextSequence, batch.RecordCount);
        return true;
    }

    /// <summary>Handles a successful response. A response for a finished batch is ignored.</summary>
    /// <param name="failed">Receives the batches that fail as a result.</param>
    /// <returns>False if the batch was already finished.</returns>
    public bool OnStored(QueuedBatch batch, List<QueuedBatch> failed)
    {
        if (batch.State != BatchState.InFlight)
        {
            return false;
        }

        if (ReferenceEquals(_batches[0], batch))
        {
            _isConfirmed = true;
        }

        Remove(batch);
        BumpEpochWhenDrained(failed);
        return true;
    }

    /// <summary>Handles an error response: the batch is queued for a retry, or fails.</summary>
    /// <param name="failed">Receives the batches that fail as a result.</param>
    /// <returns>False if the batch was already finished.</returns>
    public bool OnRefused(QueuedBatch batch, SessionError error, string message, List<QueuedBatch> failed)
    {
        if (batch.State != BatchState.InFlight)
        {
            return false;
        }

        (batch.LastError, batch.LastMessage) = (error, message);
        if (!IsCertainlyNotWritten(error))
        {
            batch.MayBeWritten = true;
        }

        var isOutOfOrder = isIdempotent && error == SessionError.OutOfOrderSequence
            && (_mustBumpEpoch || !ReferenceEquals(_batches[0], batch));
        if (isOutOfOrder || SessionErrors.IsRetriable(error))
        {
            Requeue(batch);
        }
        else
        {
            Fail(batch, failed);
        }

        BumpEpochWhenDrained(failed);
        return true;
    }

    /// <summary>Queues a batch again that was refused for a misplaced key, for <see cref="Withdraw"/>.</summary>
    public void OnMisplaced(QueuedBatch batch, string message, List<QueuedBatch> failed)
    {
        (batch.LastError, batch.LastMessage) = (SessionError.InvalidBatch, message);
        Requeue(batch);
        BumpEpochWhenDrained(failed);
    }

    /// <summary>Queues a batch again that was refused for its size or for one of its records, for <see cref="SplitRefused"/>.</summary>
    public void OnRefusedAsWhole(QueuedBatch batch, SessionError error, string message, List<QueuedBatch> failed)
    {
        (batch.LastError, batch.LastMessage, batch.MustSplit) = (error, message, true);
        Requeue(batch);
        BumpEpochWhenDrained(failed);
    }

    /// <summary>Replaces those batches with their parts, and frees all sequence numbers. If a batch may have been written, they stay
    /// whole, and fail at their next refusal.</summary>
    public void SplitRefused(Func<QueuedBatch, IEnumerable<QueuedBatch>> split)
    {
        Check.That(InFlight == 0);
        foreach (var batch in Withdraw())
        {
            foreach (var part in batch.MustSplit ? split(batch) : [batch])
            {
                (part.State, part.ProducerId, part.ProducerEpoch, part.BaseSequence) = (BatchState.Waiting, -1, -1, QueuedBatch.NoSequence);
                Add(part);
            }
        }

        _batches.ForEach(batch => batch.MustSplit = false);
    }

    /// <summary>Takes all batches out, and frees their sequence numbers. Takes none if one is in flight or may have been written.</summary>
    /// <param name="isLogDeleted">Whether what may have been written is gone.</param>
    public QueuedBatch[] Withdraw(bool isLogDeleted = false)
    {
        if (InFlight > 0 || (!isLogDeleted && _batches.Exists(batch => batch.MayBeWritten)))
        {
            return [];
        }

        QueuedBatch[] all = [.. _batches];
        _nextSequence = all is [{ IsNumbered: true } first, ..] ? first.BaseSequence : _nextSequence;
        _batches.ForEach(batch => batch.State = BatchState.Done);
        _batches.Clear();
        return all;
    }

    /// <summary>Handles a lost response: the batch may have been written, and is queued for a retry.</summary>
    public void OnResponseLost(QueuedBatch batch, SessionError error, string message, List<QueuedBatch> failed)
    {
        if (batch.State != BatchState.InFlight)
        {
            return;
        }

        (batch.LastError, batch.LastMessage, batch.MayBeWritten) = (error, message, true);
        Requeue(batch);
        BumpEpochWhenDrained(failed);
    }

    /// <summary>Fails the batches that are past their deadline.</summary>
    public void Expire(TimeSpan now, List<QueuedBatch> failed)
    {
        while (_batches.Count > 0 && _batches[0].Deadline <= now)
        {
            var batch = _batches[0];
            batch.MayBeWritten |= batch.State == BatchState.InFlight;
            Fail(batch, failed);
        }

        BumpEpochWhenDrained(failed);
    }

    /// <summary>Fails all batches after an authorization error.</summary>
    public void RefuseAll(SessionError error, string message, List<QueuedBatch> failed)
    {
        _batches.ForEach(batch => (batch.LastError, batch.LastMessage) = (error, message));
        Clear(failed);
    }

    /// <summary>Fails everything.</summary>
    public void Clear(List<QueuedBatch> failed)
    {
        foreach (var batch in _batches)
        {
            batch.MayBeWritten |= batch.State == BatchState.InFlight;
            batch.State = BatchState.Done;
            failed.Add(batch);
        }

        _batches.Clear();
        InFlight = 0;
    }

    /// <summary>Restarts the sequence for a transactional producer, whose coordinator has assigned a new ID or epoch.</summary>
    public void Renumber(ProducerIdentity identity)
    {
        Check.That(_batches.Count == 0);
        (_producerId, _epoch, _nextSequence) = (identity.Id, identity.Epoch, 0);
        (_isConfirmed, _mustBumpEpoch, _isOutOfEpochs) = (false, false, false);
    }

    /// <summary>Errors that a broker detects before appending. Any other can follow an append.</summary>
    private static bool IsCertainlyNotWritten(SessionError error) =>
        error is SessionError.Overloaded or SessionError.InvalidRequest or SessionError.NotAllowed
        or SessionError.UnknownTopicOrPartition or SessionError.InvalidTopicName or SessionError.BatchTooLarge or SessionError.InvalidBatch
        or SessionError.OutOfOrderSequence or SessionError.InvalidProducerEpoch;

    /// <summary>Sequence numbers wrap around after 2^31−1.</summary>
    private static int After(int sequence, int recordCount) => (int)((sequence + (long)recordCount) & int.MaxValue);

    private QueuedBatch? FirstWaiting()
    {
        foreach (var batch in _batches)
        {
            if (batch.State == BatchState.Waiting)
            {
                return batch;
            }
        }

        return null;
    }

    private void Requeue(QueuedBatch batch)
    {
        batch.State = BatchState.Waiting;
        InFlight--;
        _isConfirmed = false;
    }

    private void Remove(QueuedBatch batch)
    {
        if (batch.State == BatchState.InFlight)
        {
            InFlight--;
        }

        batch.State = BatchState.Done;
        Check.That(_batches.Remove(batch));
        Check.That(InFlight >= 0);
    }

    private void Fail(QueuedBatch batch, List<QueuedBatch> failed)
    {
        Remove(batch);
        failed.Add(batch);
        if (!batch.IsNumbered)
        {
            return;
        }

        if (!batch.MayBeWritten && !_mustBumpEpoch && After(batch.BaseSequence, batch.RecordCount) == _nextSequence)
        {
            _nextSequence = batch.BaseSequence;    // no later batch has numbers
            return;
        }

        _mustBumpEpoch = true;
    }

    private void BumpEpochWhenDrained(List<QueuedBatch> failed)
    {
        if (!_mustBumpEpoch || InFlight > 0)
        {
            return;
        }

        _mustBumpEpoch = false;
        for (var i = 0; i < _batches.Count; i++)
        {
            var batch = _batches[i];
            if (batch.IsNumbered && batch.MayBeWritten)
            {
                batch.State = BatchState.Done;
                failed.Add(batch);
            }

            (batch.ProducerId, batch.ProducerEpoch, batch.BaseSequence) = (-1, -1, QueuedBatch.NoSequence);
        }

        _batches.RemoveAll(batch => batch.State == BatchState.Done);
        _isConfirmed = false;
        _nextSequence = 0;
        if (_epoch == short.MaxValue)
        {
            _isOutOfEpochs = true;
        }
        else
        {
            _epoch++;
        }
    }
}
