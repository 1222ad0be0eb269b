using ActorBroker.Log;

namespace ActorBroker.Partitions.Appends;

/// <summary>Producers that a log does not know, and that do not begin with their first record. One that was forgotten may go on. But another one's first batch may still be on its way
/// to the leader before this one, where no connection of this node sees it (<see cref="Sessions.ProducerSequences"/>), and could never be written behind the second. So each is
/// sent away once: clients repeat their batches in order.</summary>
/// <remarks>Owner: a leader that has other replicas beside it.</remarks>
internal sealed class UnknownProducers(PartitionLog log, TimeProvider clock)
{
    /// <summary>Those that never came back are forgotten at so many; who is forgotten with them is sent away once more.</summary>
    private const int SentAwayMax = 10_000;

    /// <summary>Longer than a client's retry back-off.</summary>
    private static readonly TimeSpan RetryWithin = TimeSpan.FromSeconds(10);

    private HashSet<long>? _sentAway;
    private long _lastSeen;

    /// <summary>Passivation would forget the refused producers, and their retries would be refused again.</summary>
    public bool AwaitsRetry => _sentAway is not null && clock.GetElapsedTime(_lastSeen) < RetryWithin && !_sentAway.All(log.HasProducer);

    public bool SendsAway(BatchView batch)
    {
        if (batch.ProducerId < 0 || batch.BaseSequence <= 0 || log.HasProducer(batch.ProducerId))
        {
            return false;
        }

        _lastSeen = clock.GetTimestamp();
        _sentAway = _sentAway is { Count: < SentAwayMax } ? _sentAway : [];
        return _sentAway.Add(batch.ProducerId);
    }
}
