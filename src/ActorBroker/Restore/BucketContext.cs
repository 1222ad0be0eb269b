using ActorBroker.Cluster;
using ActorBroker.Controller;
using ActorBroker.Coordination;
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

    /// <summary>Unlike Akka's Ask, this uses no thread pool or real timer, so it runs in the simulation.</summary>
    /// <exception cref="StepFailedException">The request was refused, or timed out.</exception>
    public async Task<T> AskAsync<T>(IActorRef target, Func<RequestId, object> request)
        where T : class, IReply
    {
        var reply = new TaskCompletionSource<IReply?>();
        Actor.Tell(new BucketActor.Send(target, request, reply), ActorRefs.NoSender);
        return await reply.Task switch
        {
            T expected => expected,
            null => throw new StepFailedException($"{target.Path.Name} did not respond in time"),
            ControllerRefused refused => throw new StepFailedException(refused.Message),
            CoordinatorMissing missing => throw new StepFailedException(missing.Reason),
            var other => throw new StepFailedException($"{target.Path.Name} responded with {other}"),
        };
    }
}

/// <summary>A step of a snapshot or restore cannot be done now. The next round retries it.</summary>
internal sealed class StepFailedException(string message) : Exception(message);
