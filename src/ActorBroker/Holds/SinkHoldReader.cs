using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Membership;
using ActorBroker.Messages;
using ActorBroker.Messages.Connectors;
using ActorBroker.Restore;
using ActorBroker.Storage;
using Akka.Actor;
using Texts = System.Collections.Generic.IReadOnlyDictionary<string, string>;

namespace ActorBroker.Holds;

/// <summary>Derives the <see cref="SinkHolds"/> from the connectors' own topics, which it reads from their leaders. So holds need no
/// worker and no credentials, and nothing is stored for them.</summary>
/// <remarks>Owner: <see cref="RetentionSchedulerActor"/>, which runs one reading at a time. A partition that cannot be read keeps the
/// values of its last reading.</remarks>
/// <param name="requester">The node's <see cref="ConnectorTopicsActor"/>.</param>
internal sealed class SinkHoldReader(HoldContext node, IActorRef requester)
{
    /// <summary>Limits the memory of the replies, and the time that a leader which does not respond costs.</summary>
    private const int ReadsAtOnce = 16;

    private Dictionary<(Guid Topic, int Partition), Texts> _values = [];
    private Dictionary<(Guid Group, string Sink), OfferedTopics?> _offered = [];

    /// <returns>The holds, and why a part of them is old or unknown, or null.</returns>
    public async Task<(SinkHolds Holds, string? Problem)> ReadAsync(ClusterImage image)
    {
        var reading = new Reading(image);
        TopicImage[] groups = [.. ConnectorTopics.DescriptionsIn(image)];
        await ReadAllAsync(reading, groups);
        var isIncomplete = groups.Any(group => group.Partitions.Any(each => !reading.Values.ContainsKey((group.Id, each.Number))));
        Candidate[] candidates = [.. groups.SelectMany(group => CandidatesOf(reading, group))];

        // The statuses come first: a sink that was running then has committed the topics that it had found.
        var hasAcls = !image.Access.Rules.IsEmpty;
        await ReadAllAsync(reading, candidates.Select(each => hasAcls ? ConnectorTopics.StatusesOf(image, each.Group) : null));
        await ReadAllAsync(reading, candidates.Select(each => each.Offsets));

        _offered = candidates.DistinctBy(each => each.Key).ToDictionary(each => each.Key, each => OfferedTo(reading, each));
        _values = reading.Values;
        return (new([.. candidates.Select(each => SinkOf(reading, each)).OfType<KnownSink>()], () => isIncomplete), reading.Problem);
    }

    private static IEnumerable<Candidate> CandidatesOf(Reading reading, TopicImage group)
    {
        var partitions = group.Partitions.Select(each => reading.Values.GetValueOrDefault((group.Id, each.Number))).OfType<Texts>();
        foreach (var (name, json) in partitions.SelectMany(descriptions => descriptions))
        {
            if (StoredSink.Parse(name, json) is { Topics: { } topics } sink)
            {
                yield return new(group, sink, topics, ConnectorTopics.OffsetsOf(reading.Image, group, sink));
            }
        }
    }

    private OfferedTopics? OfferedTo(Reading reading, Candidate each)
    {
        var json = reading.Of(ConnectorTopics.StatusesOf(reading.Image, each.Group))?.GetValueOrDefault(each.Sink.Name);
        var status = json is null || reading.Problem is not null ? null : HoldJson.Parse<StoredStatus>(json);
        var now = DateTimeOffset.FromUnixTimeMilliseconds(RetentionTime.Of(node.Storage.Clock).NowMs);
        return OfferedTopics.After(_offered.GetValueOrDefault(each.Key), each.Sink, status, reading.Image, now);
    }

    private KnownSink? SinkOf(Reading reading, Candidate each)
    {
        var state = each.Offsets is null ? StoredState.Empty : reading.Of(each.Offsets) is { } texts ? new StateView(texts) : null;
        var offered = _offered[each.Key];
        return SinkHold.Of(each.Sink.Name, each.Sink.Kind, each.Topics, state) is { } hold
            ? new(hold, topicId => offered?.Includes(topicId) == true)
            : null;
    }

    private async Task ReadAllAsync(Reading reading, IEnumerable<TopicImage?> topics)
    {
        var partitions = topics.OfType<TopicImage>().DistinctBy(topic => topic.Id)
            .SelectMany(topic => topic.Partitions, (topic, partition) => (Topic: topic, Partition: partition));
        foreach (var chunk in partitions.Chunk(ReadsAtOnce))
        {
            foreach (var ((topic, partition), read) in chunk.Zip(Array.ConvertAll(chunk, each => RequestAsync(reading.Image, each))))
            {
                var key = (topic.Id, partition.Number);
                try
                {
                    reading.Values[key] = await read;
                }
                catch (StepFailedException failure)
                {
                    reading.Problem ??= $"{topic.Name}-{partition.Number}: {failure.Message}";
                    if (_values.TryGetValue(key, out var last)) reading.Values[key] = last;
                }
            }
        }
    }

    private async Task<Texts> RequestAsync(ClusterImage image, (TopicImage Topic, PartitionImage Partition) wanted)
    {
        var (leader, _) = node.Directory.LeaderOf(image, wanted.Topic, wanted.Partition, node.Node);
        if (leader == NodeId.None) throw new StepFailedException("it has no leader");
        var request = new ReadConnectorTopic(default, wanted.Topic.Id, wanted.Partition.Number);
        var reply = await (leader == node.Node
            ? RequestingActor.AskAsync<ConnectorTopicRead>(requester, requester, id => request with { Id = id })
            : RequestingActor.AskAsync<ConnectorTopicRead>(
                requester, node.Transport, id => new SendToNode(leader, request with { Id = id })));
        var problem = reply.Request with { Id = default } == request ? reply.Problem : "the reply is for an earlier request";
        return problem is null ? reply.Values : throw new StepFailedException(problem);
    }

    /// <summary>A connector that has the setting <c>topics</c>.</summary>
    /// <param name="Group">The descriptions topic of its worker group.</param>
    /// <param name="Offsets">Null if it has not run since it was created or reset.</param>
    private sealed record Candidate(TopicImage Group, StoredSink Sink, SinkPatterns Topics, TopicImage? Offsets)
    {
        public (Guid Group, string Sink) Key => (Group.Id, Sink.Name);
    }

    private sealed class Reading(ClusterImage image)
    {
        public ClusterImage Image => image;

        public Dictionary<(Guid Topic, int Partition), Texts> Values { get; } = [];

        public string? Problem { get; set; }

        /// <param name="topic">A topic with one partition.</param>
        public Texts? Of(TopicImage? topic) => topic is null ? null : Values.GetValueOrDefault((topic.Id, 0));
    }
}
