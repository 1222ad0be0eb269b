using ActorBroker.Cluster;
using ActorBroker.Groups;
using ActorBroker.Messages;
using ActorBroker.Objects;
using ActorBroker.Partitions;
using ActorBroker.Storage;
using ActorBroker.Storage.Disposal;
using ActorBroker.Topics;
using Akka.Actor;

namespace ActorBroker.Restore;

/// <summary>The node services that snapshots and restores use. Thread-safe.</summary>
/// <param name="AuditTopic">Created by the node itself, so an empty cluster may have it.</param>
internal sealed record BucketContext(
    NodeId Node,
    NodeBucket Bucket,
    IClusterMetadata Metadata,
    PartitionDirectory Partitions,
    IActorRef Groups,
    CommittedOffsetCache Offsets,
    TopicSettings Defaults,
    string? AuditTopic,
    TimeProvider Clock,
    RecordDisposal Disposal,
    PublishedImage Published)
{
    /// <summary>The <see cref="BucketActor"/>.</summary>
    public IActorRef Actor { get; init; } = ActorRefs.Nobody;

    public IObjectStore Store => Bucket.Store;

    public ClusterImage Image => Metadata.Current;

    public ClusterObjects Names => new(Image.ClusterIdText);

    public bool LeadsMetadata => Metadata.Leader == Node;

    /// <summary>Any topic that the cluster has not created by itself.</summary>
    public string? UserTopic => Image.Topics.Keys.FirstOrDefault(name => !InternalNames.HasPrefix(name) && name != AuditTopic);

    /// <inheritdoc cref="RequestingActor.AskAsync"/>
    public Task<T> AskAsync<T>(IActorRef target, Func<RequestId, object> request)
        where T : class, IReply => RequestingActor.AskAsync<T>(Actor, target, request);
}

/// <summary>A step of a <see cref="RequestingActor"/> cannot be done now. The next round retries it.</summary>
internal sealed class StepFailedException(string message) : Exception(message);
