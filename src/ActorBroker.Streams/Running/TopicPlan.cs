using ActorBroker.Client;
using ActorBroker.Streams.Tasks;

namespace ActorBroker.Streams.Running;

/// <summary>Checks at startup that a topology's topics are co-partitioned where necessary, and creates its internal topics.</summary>
internal sealed class TopicPlan
{
    private readonly Topology _topology;
    private readonly Dictionary<string, int> _partitions;

    /// <param name="partitions">The partition counts of the external source topics.</param>
    public TopicPlan(Topology topology, Dictionary<string, int> partitions) =>
        (_topology, _partitions) = (topology.ForPartitions(topic => partitions[topic]), partitions);

    /// <inheritdoc cref="Topology.ForPartitions"/>
    public Topology Topology => _topology;

    /// <summary>The remedy for state that cannot be used.</summary>
    public static string StartOver(Topology topology) =>
        $"To process the input again from the start, stop all instances and run `actorbroker streams reset {topology.Name} --execute`, "
            + "or give the topology another name.";

    /// <summary>The internal topics. A partition count of −1 means the broker's default.</summary>
    /// <exception cref="InvalidOperationException">An operator needs co-partitioned topics, but their partition counts differ.</exception>
    public IEnumerable<NewTopic> InternalTopics()
    {
        foreach (var subtopology in _topology.Sources.Select(source => source.Subtopology.Merged).Distinct())
        {
            RequireSameCounts(subtopology);
        }

        // Repartition topics have unlimited retention, so that no downtime loses records. Consumed records are deleted explicitly.
        var repartitions = _topology.Sources.Where(source => source.WrittenBy is not null)
            .Select(source => new NewTopic(source.Topic, CountOf(source.Subtopology.Merged), Configs: TopicRetention.Unlimited));
        var changelogs = _topology.Stores
            .Select(
                store => new NewTopic(
                    store.Topic, CountOf(store.Subtopology.Merged),
                    Configs: new Dictionary<string, string> { ["cleanup.policy"] = "compact" }));
        var metadata = new NewTopic(_topology.MetadataTopic, 1, Configs: new Dictionary<string, string> { ["cleanup.policy"] = "compact" });
        var members = new NewTopic(
            _topology.MembersTopic, 1,
            Configs: new Dictionary<string, string> { ["cleanup.policy"] = "compact,delete", ["retention.ms"] = "3600000" });
        return repartitions.Append(members).Concat(changelogs)
            .Concat(_topology.InternalSinks.Select(topic => new NewTopic(topic, Configs: TopicRetention.Unlimited))).Append(metadata);
    }

    public static async Task<TopicPlan> ForAsync(Topology topology, BrokerAdmin admin, CancellationToken ct)
    {
        string[] read = [.. topology.Sources.Where(source => source.WrittenBy is null).Select(source => source.Topic)];
        var described = await DescribeAsync(topology, admin, read, ct).ConfigureAwait(false);
        return new TopicPlan(topology, described.ToDictionary(topic => topic.Name, topic => topic.Partitions.Length));
    }

    /// <returns>The stores' changelogs, and the source topics of tables.</returns>
    public async Task<IReadOnlyDictionary<string, TopicDescription>> ApplyAsync(BrokerAdmin admin, CancellationToken ct)
    {
        foreach (var topic in InternalTopics())
        {
            var count = (await admin.EnsureTopicAsync(topic, ct).ConfigureAwait(false)).Partitions.Length;
            if (topic.Partitions > 0 && count != topic.Partitions)
            {
                throw new InvalidOperationException(
                    $"Topic '{topic.Name}' of topology {_topology.Name} has {count} partitions, but needs {topic.Partitions}: the "
                        + $"partition count of a source topic has changed. {StartOver(_topology)}");
            }
        }

        string[] stores = [.. _topology.Stores.SelectMany(store => new[] { store.Topic, store.SourceTopic }).OfType<string>()];
        return stores.Length == 0
            ? new Dictionary<string, TopicDescription>()
            : (await admin.DescribeTopicsAsync(stores, ct: ct).ConfigureAwait(false)).ToDictionary(topic => topic.Name);
    }

    private static async Task<IReadOnlyList<TopicDescription>> DescribeAsync(
        Topology topology, BrokerAdmin admin, string[] read, CancellationToken ct)
    {
        try
        {
            return await admin.DescribeTopicsAsync(read, ct: ct).ConfigureAwait(false);
        }
        catch (UnknownTopicOrPartitionException missing)
        {
            throw new UnknownTopicOrPartitionException(
                $"Topology {topology.Name} reads {string.Join(", ", read)}: create the missing topics first. {missing.Message}");
        }
    }

    private void RequireSameCounts(Subtopology subtopology)
    {
        var read = _topology.Sources.Where(source => source.Subtopology.Merged == subtopology && source.WrittenBy is null)
            .Select(source => (source.Topic, Count: _partitions[source.Topic])).ToArray();
        if (subtopology.CoPartitionedFor is { } what && read.DistinctBy(topic => topic.Count).Count() > 1)
        {
            throw new InvalidOperationException(
                $"Topology {_topology.Name}, {what}: the topics must be co-partitioned, but their partition counts differ "
                + $"({string.Join(", ", read.Select(topic => $"{topic.Topic} {topic.Count}"))}). KeyBy repartitions a stream.");
        }
    }

    /// <summary>The partition count of a subtopology: that of its external source topics, or else that of its upstream
    /// subtopologies.</summary>
    private int CountOf(Subtopology subtopology) =>
        CountOf(subtopology, []) ?? throw new InvalidOperationException($"Topology {_topology.Name} reads only its internal topics.");

    /// <param name="visited">The subtopologies already visited, because they may form a cycle.</param>
    private int? CountOf(Subtopology subtopology, HashSet<Subtopology> visited)
    {
        if (!visited.Add(subtopology))
        {
            return null;
        }

        var sources = _topology.Sources.Where(source => source.Subtopology.Merged == subtopology).ToArray();
        return sources.Where(source => source.WrittenBy is null).Max(source => (int?)_partitions[source.Topic])
            ?? sources.Max(source => CountOf(source.WrittenBy!.Merged, visited));
    }
}
