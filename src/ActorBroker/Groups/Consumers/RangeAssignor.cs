namespace ActorBroker.Groups.Consumers;

/// <summary>Assigns each topic's partitions in contiguous ranges, which keeps co-partitioned topics together for joins.</summary>
internal sealed class RangeAssignor : IPartitionAssignor
{
    public string Name => "range";

    public PartitionSet[] Assign(IReadOnlyList<AssignmentCandidate> members)
    {
        var shares = members.Select(_ => new List<GroupPartition>()).ToArray();
        var readers = Enumerable.Range(0, members.Count)
            .OrderBy(at => members[at].SortKey, StringComparer.Ordinal)
            .SelectMany(at => members[at].Topics.Select(topic => (At: at, Topic: topic)))
            .GroupBy(each => each.Topic, each => each.At);
        foreach (var topic in readers)
        {
            var places = topic.ToArray();
            for (var number = 0; number < topic.Key.Partitions; number++)
            {
                // The first members get one extra partition if the count does not divide evenly.
                var (each, more) = Math.DivRem(topic.Key.Partitions, places.Length);
                var place = number < more * (each + 1) ? number / (each + 1) : more + ((number - (more * (each + 1))) / each);
                shares[places[place]].Add(new GroupPartition(topic.Key.Id, number));
            }
        }

        return [.. shares.Select(PartitionSet.Of)];
    }
}
