using ActorBroker.Messages;

namespace ActorBroker.Client.Links;

/// <summary>Keeps a <see cref="CopyLane"/> running for each pair of leaders, with the partitions that belong to it.</summary>
internal sealed class RecordCopier(BrokerAdmin source, BrokerAdmin target) : IAsyncDisposable
{
    /// <summary>Shared by the fetches of all lanes. As much again is on its way to the target.</summary>
    private const int FetchBytesTotal = 32 * ByteSizes.MiB;
    private const int FetchBytesMin = 256 * ByteSizes.KiB;
    private const int FetchBytesMax = 4 * ByteSizes.MiB;

    private readonly Dictionary<CopyRoute, CopyLane> _lanes = [];

    public Dictionary<TopicPartition, LinkedPartition> Partitions { get; private set; } = [];

    /// <summary>Whether fresh metadata would probably get a partition going again.</summary>
    public bool NeedsRefresh => Partitions.Values.Any(partition => partition.HasFailed && IsTransient(partition.Problem!));

    public static bool IsTransient(BrokerException problem) =>
        problem.IsRetriable || problem is OffsetOutOfRangeException or BrokerTimeoutException or BrokerUnavailableException;

    public async Task AssignAsync(IEnumerable<string> topics, ClusterSnapshot there, ClusterSnapshot here)
    {
        await CloseAsync((_, lane) => lane.Running!.IsCompleted);
        Dictionary<TopicPartition, LinkedPartition> partitions = [];
        foreach (var (original, copy) in topics.Select(topic => (there.Topics[topic], here.Topics[topic])))
        {
            foreach (var (name, from, to) in original.Partitions.Zip(original.Description.Partitions, copy.Description.Partitions))
            {
                var route = new CopyRoute(there.AddressOf(from.Leader), here.AddressOf(to.Leader), original.SupportsCopies);
                var (term, known) = ((route, copy.Token, from.Epoch.Value), Partitions.GetValueOrDefault(name));
                partitions[name] = known is { HasFailed: false } && known.Term == term ? known : new(source, target, name, term, known);
                if (route.SourceLeader is null || route.TargetLeader is null)
                {
                    var side = route.SourceLeader is null ? "at the source" : "here";
                    partitions[name].Fail(new BrokerException(SessionError.LeaderNotAvailable, $"It has no leader {side}"));
                }
            }
        }

        Partitions = partitions;
        var routes = partitions.Values.Where(partition => !partition.HasFailed).ToLookup(partition => partition.Term.Route);
        await CloseAsync((route, _) => !routes.Contains(route));
        foreach (var route in routes)
        {
            if (!_lanes.TryGetValue(route.Key, out var lane))
            {
                _lanes[route.Key] = lane = new CopyLane(source.Options, target.Options, route.Key);
            }

            lane.Assign([.. route], Math.Clamp(FetchBytesTotal / routes.Count, FetchBytesMin, FetchBytesMax));
        }
    }

    public async ValueTask DisposeAsync() => await CloseAsync((_, _) => true);

    private Task CloseAsync(Func<CopyRoute, CopyLane, bool> isOver)
    {
        var closing = _lanes.Where(lane => isOver(lane.Key, lane.Value)).ToList();
        closing.ForEach(lane => _lanes.Remove(lane.Key));
        return Task.WhenAll(closing.Select(lane => lane.Value.DisposeAsync().AsTask()));
    }
}
