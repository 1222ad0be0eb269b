namespace ActorBroker.Streams.Tasks;

/// <summary>Notices records of other producers whose keys are not where the topology looks for them: librdkafka shares keys out by another hash than all other clients.</summary>
/// <remarks>Owner: one task.</remarks>
/// <param name="partitions">Of the task's topics.</param>
/// <param name="warn">Told once, where nothing is known to go wrong by it.</param>
internal sealed class KeyCheck(Topology topology, Part part, int partitions, Action<string> warn)
{
    /// <summary>Where only a warning can come of it, so many records are enough to find a producer that does it.</summary>
    private const int LookedAtMax = 1000;

    /// <summary>The keys are to meet some that the topology has shared out itself.</summary>
    private readonly bool _meetsOwn = part.Needs is not null && topology.Sources.Exists(source => source.Part.Root == part && source.WrittenBy is not null);
    private int _looksLeft = part.Needs is null ? 0 : LookedAtMax;

    /// <returns>Why it cannot be processed; null: it can.</returns>
    public Exception? FindProblem(in Arrived record)
    {
        if (partitions == 1 || record.Key is null || (!_meetsOwn && _looksLeft == 0))
        {
            return null;
        }

        _looksLeft = Math.Max(0, _looksLeft - 1);
        var wanted = topology.Partitioner.Choose(record.From.Topic, record.Key, partitions);
        if (wanted == record.From.Partition)
        {
            return null;
        }

        var problem = $"its key belongs to partition {wanted}: give producers on librdkafka (kcat, Confluent.Kafka) partitioner=murmur2_random, or have KeyBy repartition the topic";
        if (_meetsOwn)
        {
            return new InvalidOperationException($"it would not be found, since {problem}");
        }

        _looksLeft = 0;
        warn($"{record.From}@{record.Offset}: {problem}. Until then, queries for a key, and joins with topics of other producers, may find nothing");
        return null;
    }
}
