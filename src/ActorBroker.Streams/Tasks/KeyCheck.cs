namespace ActorBroker.Streams.Tasks;

/// <summary>Detects input records that are not in the partition where the topology expects their key. By default, librdkafka partitions with a different hash than other clients.</summary>
/// <remarks>Owner: one task.</remarks>
/// <param name="partitions">The partition count of the task's topics.</param>
/// <param name="warn">Called once for a mismatch that is not known to cause wrong results.</param>
internal sealed class KeyCheck(Topology topology, Part part, int partitions, Action<string> warn)
{
    /// <summary>If a mismatch would only cause a warning, a sample of this many records is enough.</summary>
    private const int LookedAtMax = 1000;

    /// <summary>Whether the keys must match those of a topic that the topology has repartitioned itself.</summary>
    private readonly bool _meetsOwn = part.Needs is not null && topology.Sources.Exists(source => source.Part.Root == part && source.WrittenBy is not null);
    private int _looksLeft = part.Needs is null ? 0 : LookedAtMax;

    /// <returns>The reason why the record cannot be processed, or null.</returns>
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
            return new InvalidOperationException($"lookups would miss it, because {problem}");
        }

        _looksLeft = 0;
        warn($"{record.From}@{record.Offset}: {problem}. Until then, queries for a key, and joins with topics of other producers, may find nothing");
        return null;
    }
}
