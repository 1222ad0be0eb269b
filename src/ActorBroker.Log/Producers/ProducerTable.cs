namespace ActorBroker.Log;

/// <summary>The idempotent and transactional producers that wrote to this log.</summary>
/// <remarks>Grows with the producers that wrote within the expiry time, up to <see cref="LogSettings.ProducersMax"/>; a full table forgets
/// those that wrote longest ago, unless their transaction is open. Not thread-safe; only its log uses it.</remarks>
/// <param name="aborted">Receives the aborted transactions; null if they are not tracked.</param>
internal sealed class ProducerTable(AbortedIndex? aborted = null)
{
    /// <summary>Below this count, producers are not swept except when a segment rolls.</summary>
    private const int SweepCountMin = 1024;

    /// <summary>A full table evicts a tenth of its producers at once, to amortize the sort.</summary>
    private const int EvictionDivisor = 10;

    private readonly Dictionary<long, ProducerState> _producers = [];
    private int _sweepAtCount = SweepCountMin;
    private Offset _missingEnd;

    /// <summary>First offsets of the open transactions; null: there was none yet.</summary>
    private SortedSet<long>? _open;

    public int Count => _producers.Count;

    public IReadOnlyCollection<ProducerState> All => _producers.Values;

    public AbortedIndex? Aborted => aborted;

    /// <summary>First offset of the oldest open transaction; <see cref="Offset.None"/> when none is open.</summary>
    public Offset FirstOpenTransaction => _open is { Count: > 0 } open ? new Offset(open.Min) : Offset.None;

    /// <summary>The end of the batches that were copied from another cluster. Their producer state is ignored, see
    /// <see cref="PartitionLog.IgnoreProducersBefore"/>.</summary>
    public Offset CopiedEnd { get; set; }

    /// <summary>The first damaged offset that the replay had to skip; <see cref="Offset.None"/> if the table is complete.</summary>
    public Offset MissingFrom { get; private set; } = Offset.None;

    /// <summary>The first offset of the oldest transaction whose marker may be among the skipped damaged batches, or
    /// <see cref="Offset.None"/> if there is none.</summary>
    public Offset UndecidedFrom { get; private set; } = Offset.None;

    public void Skip(DamagedRange range)
    {
        if (MissingFrom == Offset.None) MissingFrom = range.From;
        _missingEnd = range.End;
        if (UndecidedFrom == Offset.None) UndecidedFrom = FirstOpenTransaction;
    }

    /// <summary>The skipped batches are deleted, so the table is as complete as it will get.</summary>
    public void ForgetSkipped() => (MissingFrom, UndecidedFrom) = (Offset.None, Offset.None);

    /// <summary>Whether the producer's last batch may be among those that the replay had to skip.</summary>
    public bool MayLackLastBatchOf(long producerId) => MissingFrom != Offset.None
        && !(_producers.TryGetValue(producerId, out var state) && state.BatchCount > 0
            && state[state.BatchCount - 1].BaseOffset >= _missingEnd);

    public bool Has(long producerId) => _producers.TryGetValue(producerId, out var state) && !state.IsBefore(CopiedEnd);

    /// <summary>Last offset of the batch that each producer wrote last.</summary>
    public HashSet<Offset> LastOffsets() =>
        [.. _producers.Values.Where(producer => producer.BatchCount > 0).Select(producer => producer[producer.BatchCount - 1].LastOffset)];

    /// <summary>Validates a client's batch without changing any state.</summary>
    public AppendVerdict Validate(BatchView batch, bool isAfterUnwritten, long nowMs, TimeSpan expiry, out ProducerBatch original)
    {
        original = default;
        if (batch.ProducerId < 0) return AppendVerdict.Appended;
        if (!_producers.TryGetValue(batch.ProducerId, out var state) || IsExpired(state, nowMs, expiry) || state.IsBefore(CopiedEnd))
        {
            return isAfterUnwritten ? AppendVerdict.OutOfOrderSequence : AppendVerdict.Appended;
        }

        if (batch.IsControl) return state.Validate(batch.ProducerEpoch, TransactionEnd.Of(batch), out original, CopiedEnd);
        if (!batch.IsTransactional && state.TransactionStart != Offset.None) return AppendVerdict.OutsideOfTransaction;
        if (state.ReusesEndedSequence(batch, CopiedEnd)) return AppendVerdict.SequenceReused;
        return state.Validate(batch.ProducerEpoch, batch.BaseSequence, batch.LastSequence, out original, CopiedEnd);
    }

    /// <summary>Remembers a batch that has its offsets: one just staged, or one found in the log.</summary>
    /// <param name="batch">Of any kind; those without a producer id leave no trace.</param>
    /// <param name="time">The broker's time, because expiry must not depend on producers' clocks.</param>
    public void Apply(BatchView batch, RetentionTime time, LogSettings settings)
    {
        if (batch.ProducerId < 0) return;
        if (!_producers.TryGetValue(batch.ProducerId, out var state))
        {
            MakeRoom(time.DeletionMs, settings);
            state = new ProducerState(batch.ProducerId, batch.ProducerEpoch);
            _producers.Add(batch.ProducerId, state);
        }

        state.LastWriteMs = time.NowMs;
        var start = state.TransactionStart;
        if (batch.IsControl)
        {
            End(state, start, batch);
            return;
        }

        var entry = new ProducerBatch(batch.BaseSequence, batch.LastSequence, batch.BaseOffset, batch.LastOffset, batch.MaxTimestamp);
        state.Append(batch.ProducerEpoch, entry, batch.IsTransactional);
        if (state.TransactionStart != start) (_open ??= []).Add(state.TransactionStart.Value);
    }

    /// <summary>Whether a producer's transaction is open, begun in that epoch.</summary>
    public bool HasOpenTransaction(long producerId, short epoch) =>
        _producers.TryGetValue(producerId, out var state) && state.Epoch == epoch && state.TransactionStart != Offset.None;

    /// <summary>See <see cref="ProducerState.Before"/>. Keeps only the most recently active producers, so that the table's snapshot fits in
    /// one message to another node.</summary>
    public ProducerTable Before(Offset offset, int countMax = 20_000)
    {
        var table = new ProducerTable();
        var states = All.Select(producer => producer.Before(offset)).OfType<ProducerState>();
        foreach (var state in states.OrderByDescending(each => each.LastWriteMs).Take(countMax)) table.Add(state);
        return table;
    }

    public void Add(ProducerState state) => Check.That(TryAdd(state));

    /// <returns>False if the table already has that producer.</returns>
    public bool TryAdd(ProducerState state)
    {
        if (!_producers.TryAdd(state.ProducerId, state)) return false;
        if (state.TransactionStart != Offset.None) (_open ??= []).Add(state.TransactionStart.Value);
        return true;
    }

    public void Clear()
    {
        _producers.Clear();
        (_open, MissingFrom, UndecidedFrom) = (null, Offset.None, Offset.None);
    }

    /// <summary>Removes producers that have been idle for <paramref name="expiry"/>, unless they have an open transaction.</summary>
    public void Expire(long nowMs, TimeSpan expiry)
    {
        foreach (var (producerId, state) in _producers)
        {
            if (IsExpired(state, nowMs, expiry)) _producers.Remove(producerId);
        }
    }

    private void End(ProducerState state, Offset start, BatchView marker)
    {
        var end = TransactionEnd.Of(marker);
        state.EndTransaction(marker.ProducerEpoch, end.TransactionNumber, marker.BaseOffset);
        if (start == Offset.None) return;
        _open!.Remove(start.Value);
        if (!end.IsCommitted)
        {
            aborted?.Add(
                new AbortedTransaction(state.ProducerId, start, marker.BaseOffset),
                FirstOpenTransaction != Offset.None ? FirstOpenTransaction : marker.NextOffset);
        }
    }

    private static bool IsExpired(ProducerState state, long nowMs, TimeSpan expiry) =>
        state.TransactionStart == Offset.None && nowMs - state.LastWriteMs > expiry.TotalMilliseconds;

    private void MakeRoom(long nowMs, LogSettings settings)
    {
        if (_producers.Count < Math.Min(_sweepAtCount, settings.ProducersMax)) return;
        Expire(nowMs, settings.ProducerExpiry);
        _sweepAtCount = Math.Max(SweepCountMin, _producers.Count * 2);
        if (_producers.Count < settings.ProducersMax) return;
        var oldest = _producers.Values.Where(producer => producer.TransactionStart == Offset.None)
            .OrderBy(producer => producer.LastWriteMs);
        foreach (var producer in oldest.Take((_producers.Count / EvictionDivisor) + 1).ToArray()) _producers.Remove(producer.ProducerId);
    }
}
