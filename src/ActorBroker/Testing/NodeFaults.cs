using ActorBroker.Cluster;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using ActorBroker.Partitions.Hosting;
using ActorBroker.Sessions;
using Akka.Actor;

namespace ActorBroker.Testing;

/// <summary>Injects faults between a node and its Kafka clients.</summary>
/// <remarks>Thread-safe. The oldest matching fault applies. A topic filter affects the whole of any request that names the topic. Of all
/// faults, only <c>LoseLeaderAsync</c> also affects the Akka gateway.</remarks>
public sealed class NodeFaults
{
    private const string Reason = "refused by an injected fault";

    private readonly ActorSystem _system;
    private readonly PublishedImage _image;
    private readonly FaultList _faults = new();
    private readonly LostLeaders _lost = new();

    internal NodeFaults(ActorSystem system, PublishedImage image, PartitionDirectory directory)
    {
        (_system, _image) = (system, image);
        Partitions = _lost.Wrap(directory);
        Table = RequestTable.Default().With(_faults.Over);
    }

    /// <summary>The request handlers, wrapped for fault injection.</summary>
    internal RequestTable Table { get; }

    /// <summary>The node's partitions as clients see them.</summary>
    internal PartitionDirectory Partitions { get; }

    /// <summary>Rejects requests of a kind with an error, without executing them.</summary>
    /// <param name="times">Number of requests to affect. Default: all until the fault is disposed.</param>
    /// <param name="topic">Only requests that name this topic.</param>
    /// <param name="clientId">Only those of this client (<c>client.id</c>).</param>
    /// <exception cref="ArgumentException">The node does not serve that kind, or it cannot be refused, or cannot name a topic.</exception>
    public Fault Refuse(ApiKey kind, ErrorCode error, int times = int.MaxValue, string? topic = null, string? clientId = null)
    {
        if (kind == ApiKey.ApiVersions || error == ErrorCode.None)
        {
            var reason = error == ErrorCode.None
                ? "that is no error"
                : "without its response a client cannot send any other request. Drop it, or cut connections";
            throw new ArgumentException($"{kind} cannot be refused with {error}: {reason}.");
        }

        return Add(kind, times, topic, clientId, (_, request, body) => request.Refuse(body, error, Reason));
    }

    /// <summary>Executes requests of a kind and delays their responses, and thereby later ones on the same connection.</summary>
    /// <inheritdoc cref="Refuse(ApiKey, ErrorCode, int, string?, string?)"/>
    public Fault Delay(ApiKey kind, TimeSpan by, int times = int.MaxValue, string? topic = null, string? clientId = null)
    {
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(by, TimeSpan.Zero);
        return Add(kind, times, topic, clientId, (handler, request, body) =>
        {
            request.ResponseDelay = by;
            handler.Handle(request, body);
        });
    }

    /// <summary>Discards requests of a kind. Later requests on the same connection get no response either.</summary>
    /// <inheritdoc cref="Refuse(ApiKey, ErrorCode, int, string?, string?)"/>
    public Fault Drop(ApiKey kind, int times = int.MaxValue, string? topic = null, string? clientId = null) =>
        Add(kind, times, topic, clientId, (_, _, _) => { });

    /// <summary>Executes requests of a kind and discards their responses, and all later ones on the same connection.</summary>
    /// <inheritdoc cref="Refuse(ApiKey, ErrorCode, int, string?, string?)"/>
    public Fault DropAnswer(ApiKey kind, int times = int.MaxValue, string? topic = null, string? clientId = null) =>
        Add(kind, times, topic, clientId, (handler, request, body) =>
        {
            request.ResponseDelay = Timeout.InfiniteTimeSpan;
            handler.Handle(request, body);
        });

    /// <summary>Closes client connections immediately. Clients may reconnect.</summary>
    /// <param name="clientId">Only those of this client (<c>client.id</c>); null: all.</param>
    public void CutConnections(string? clientId = null) =>
        _system.ActorSelection("/user/broker/kafka/*").Tell(new DropConnection(clientId), ActorRefs.NoSender);

    /// <summary>Leaves a partition without a leader until the result is disposed, then starts a new leader epoch. Clients get
    /// <c>NOT_LEADER_OR_FOLLOWER</c> and <c>LEADER_NOT_AVAILABLE</c>. On <c>__consumer_offsets</c> this removes a coordinator.</summary>
    /// <param name="duration">Restores the leader after this time; null to wait for disposal.</param>
    /// <returns>A task that completes when all acknowledged records are flushed.</returns>
    /// <exception cref="ArgumentException">This node does not lead the partition, or it is replicated.</exception>
    public async Task<IDisposable> LoseLeaderAsync(string topic, int partition = 0, TimeSpan? duration = null)
    {
        var name = new TopicPartition(topic, partition);

        if (Partitions.FindLeader(name) is not { IsOffline: false } route || _image.Current.Partition(name) is not { HasPeers: false })
        {
            throw new ArgumentException($"{name} has no leader on this node that could be lost, or it is replicated.");
        }

        // An unclean election of the only replica flushes its log and starts a new epoch, which clients see only after disposal.
        _lost.Add(route.TopicId, partition, new Log.LeaderEpoch(int.MaxValue));

        route.Actor.Tell(new ReplicaAssignment(route.Epoch, Move: null) { IsSoleSurvivor = true }, ActorRefs.NoSender);
        await route.Actor.Ask<IReply>(new ListProducers(default), TimeSpan.FromSeconds(30)).ConfigureAwait(false);
        var lost = new LostLeader(() => _lost.Add(route.TopicId, partition, route.Epoch));
        if (duration is { } time)
        {
            _system.Scheduler.Advanced.ScheduleOnce(time, lost.Dispose);
        }

        return lost;
    }

    /// <summary>The metadata as clients see it.</summary>
    internal IClusterMetadata Wrap(IClusterMetadata metadata) => _lost.Wrap(metadata);

    private Fault Add(ApiKey kind, int times, string? topic, string? clientId, Action<RequestHandler, PendingRequest, IRequest> handle)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(times, 1);
        if (RequestTable.IsForPeers(kind) || Table.Find(kind) is null)
        {
            throw new ArgumentException($"{kind} is not served by this broker: no client sends it.");
        }

        if (topic is not null && !MessageShape.HasTopics(kind))
        {
            throw new ArgumentException($"{kind} names no topic: leave out \"{topic}\".");
        }

        var fault = new Fault(kind, times, AppliesTo, handle);
        _faults.Add(fault);
        return fault;

        bool AppliesTo(PendingRequest request, IRequest body) =>
            (clientId is null || request.Header.ClientId == clientId)
                && (topic is null || MessageShape.MentionsTopic(body, topic, _image.Current.Topic(topic)?.Id));
    }

    private sealed class LostLeader(Action restore) : IDisposable
    {
        private int _isBack;

        public void Dispose()
        {
            if (Interlocked.Exchange(ref _isBack, 1) == 0)
            {
                restore();
            }
        }
    }
}
