using ActorBroker.Cluster;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;

namespace ActorBroker.Sessions.Handlers.Admin;

/// <summary>Lists the running and queued partition reassignments (KIP-455).</summary>
internal sealed class ListPartitionReassignmentsHandler()
    : RequestHandler<ListPartitionReassignmentsRequest>(ApiKey.ListPartitionReassignments)
{
    protected override void Handle(PendingRequest request, ListPartitionReassignmentsRequest body)
    {
        var image = request.Node.Metadata.Current;
        var response = new ListPartitionReassignmentsResponse();
        if (body.Topics is { } wanted)
        {
            foreach (var topic in wanted)
            {
                if (image.WithHidden.Topic(topic.Name) is { } known)
                {
                    var numbers = topic.PartitionIndexes.Where(number => number >= 0 && number < known.Partitions.Length).Distinct();
                    Add(response, image, known, numbers.Select(number => known.Partitions[number]));
                }
            }
        }
        else
        {
            var all = (body.IncludeHiddenTopics ? image.WithHidden : image).Topics.Values;
            foreach (var topic in all.OrderBy(topic => topic.Name, StringComparer.Ordinal))
            {
                Add(response, image, topic, topic.Partitions);
            }
        }

        request.Reply(response);
    }

    private static void Add(
        ListPartitionReassignmentsResponse response, ClusterImage image, TopicImage topic, IEnumerable<PartitionImage> partitions)
    {
        ListPartitionReassignmentsResponse.OngoingTopicReassignment? ongoing = null;
        foreach (var partition in partitions)
        {
            if (Reassignment.Of(image, partition) is not { } reassignment)
            {
                continue;
            }

            if (ongoing is null)
            {
                ongoing = new() { Name = topic.Name };
                response.Topics.Add(ongoing);
            }

            ongoing.Partitions.Add(new()
            {
                PartitionIndex = partition.Number,
                Replicas = [.. partition.Replicas.Union(reassignment.Adding).Select(node => node.Value)],
                AddingReplicas = [.. reassignment.Adding.Select(node => node.Value)],
                RemovingReplicas = [.. reassignment.Removing.Select(node => node.Value)],
            });
        }
    }
}
