using ActorBroker.Client;
using ActorBroker.Streams.Tasks;

namespace ActorBroker.Streams.Running;

/// <summary>Sees to it, before anything is read, that a topology's topics fit together, and that its own ones are there.</summary>
internal sealed class TopicPlan
{
    /// <summary>What to do when a topic that is read has other partitions than before.</summary>
    public const string BeginAnew = "Give the topology another name, or delete its own topics to start over.";

    private readonly Topology _topology;
    private readonly Dictionary<string, int> _partitions;

    /// <param name="partitions">Of the topics that others write.</param>
    public TopicPlan(Topology topology, Dictionary<string, int> partitions) => (_topology, _partitions) = (topology, partitions);

    /// <summary>The topology's own topics. Partitions −1: as many as new topics have.</summary>
    /// <exception cref="InvalidOperationException">An operator needs the partitions of several topics to have the same keys, and their numbers differ.</exception>
    public IEnumerable<NewTopic> OwnTopics()
    {
        foreach (var part in _topology.Sources.Select(source => source.Part.Root).Distinct())
        {
            RequireSameCounts(part);
        }

        // What is on its way to another key must not be lost, however long the application is away: it is deleted when it was read.
        var keyed = _topology.Sources.Where(source => source.WrittenBy is not null)
            .Select(source => new NewTopic(source.Topic, CountOf(source.Part.Root), Configs: new Dictionary<string, string> { ["retention.ms"] = "-1" }));
        var changelogs = _topology.Stores.Where(store => !store.IsSource)
            .Select(store => new NewTopic(store.Topic, CountOf(store.Part.Root), Configs: new Dictionary<string, string> { ["cleanup.policy"] = "compact" }));
        var forms = new NewTopic(_topology.FormsTopic, 1, Configs: new Dictionary<string, string> { ["cleanup.policy"] = "compact" });
        var members = new NewTopic(_topology.MembersTopic, 1, Configs: new Dictionary<string, string> { ["cleanup.policy"] = "compact,delete", ["retention.ms"] = "3600000" });
        return keyed.Append(members).Concat(changelogs).Concat(_topology.OwnSinks.Select(topic => new NewTopic(topic))).Append(forms);
    }

    /// <returns>The topics of stores.</returns>
    public static async Task<IReadOnlyDictionary<string, TopicDescription>> CarryOutAsync(Topology topology, BrokerAdmin admin, CancellationToken ct)
    {
        string[] read = [.. topology.Sources.Where(source => source.WrittenBy is null).Select(source => source.Topic)];
        var described = await DescribeAsync(topology, admin, read, ct).ConfigureAwait(false);
        foreach (var topic in new TopicPlan(topology, described.ToDictionary(topic => topic.Name, topic => topic.Partitions.Length)).OwnTopics())
        {
            var count = (await admin.EnsureTopicAsync(topic, ct).ConfigureAwait(false)).Partitions.Length;
            if (topic.Partitions > 0 && count != topic.Partitions)
            {
                throw new InvalidOperationException(
                    $"Topic '{topic.Name}' of topology {topology.Name} has {count} partitions, and {topic.Partitions} are needed: those of a topic that it reads have changed. "
                    + BeginAnew);
            }
        }

        string[] stores = [.. topology.Stores.Select(store => store.Topic)];
        return stores.Length == 0 ? new Dictionary<string, TopicDescription>() : (await admin.DescribeTopicsAsync(stores, ct: ct).ConfigureAwait(false)).ToDictionary(topic => topic.Name);
    }

    private static async Task<IReadOnlyList<TopicDescription>> DescribeAsync(Topology topology, BrokerAdmin admin, string[] read, CancellationToken ct)
    {
        try
        {
            return await admin.DescribeTopicsAsync(read, ct: ct).ConfigureAwait(false);
        }
        catch (UnknownTopicOrPartitionException missing)
        {
            throw new UnknownTopicOrPartitionException($"Topology {topology.Name} reads {string.Join(", ", read)}: create what is missing first. {missing.Message}");
        }
    }

    private void RequireSameCounts(Part part)
    {
        var read = _topology.Sources.Where(source => source.Part.Root == part && source.WrittenBy is null).Select(source => (source.Topic, Count: _partitions[source.Topic])).ToArray();
        if (part.Needs is { } what && read.DistinctBy(topic => topic.Count).Count() > 1)
        {
            throw new InvalidOperationException(
                $"Topology {_topology.Name}, {what}: the topics must be co-partitioned, but their partition counts differ "
                + $"({string.Join(", ", read.Select(topic => $"{topic.Topic} {topic.Count}"))}). KeyBy repartitions a stream.");
        }
    }

    /// <summary>As many as the topics that it reads together with its own; else as many as the parts have that write for it.</summary>
    private int CountOf(Part part) => CountOf(part, []) ?? throw new InvalidOperationException($"Topology {_topology.Name} reads no topic but its own.");

    /// <param name="asked">Parts that are looked at already: two may write for each other.</param>
    private int? CountOf(Part part, HashSet<Part> asked)
    {
        if (!asked.Add(part))
        {
            return null;
        }

        var sources = _topology.Sources.Where(source => source.Part.Root == part).ToArray();
        return sources.Where(source => source.WrittenBy is null).Max(source => (int?)_partitions[source.Topic]) ?? sources.Max(source => CountOf(source.WrittenBy!.Root, asked));
    }
}
