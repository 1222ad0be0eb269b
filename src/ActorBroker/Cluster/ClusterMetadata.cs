using System.Collections.Immutable;
using ActorBroker.Cluster.Trash;
using ActorBroker.Messages;
using ActorBroker.Storage.Disposal;
using Akka.Actor;

namespace ActorBroker.Cluster;

/// <summary>What the rest of the node sees of the cluster's metadata: the current image, and the actor that changes it.</summary>
/// <remarks><see cref="Current"/> may be read from any thread. Only the controller sets it, before it replies to the command that changed
/// it.</remarks>
internal interface IClusterMetadata
{
    ClusterImage Current { get; }

    /// <summary>The metadata leader as far as this node knows; <see cref="NodeId.None"/> if no leader is known.</summary>
    NodeId Leader { get; }

    /// <summary>Takes commands that change the metadata, from any node of the cluster.</summary>
    IActorRef Controller { get; }

    /// <summary>The metadata version that another node has reported; null if it has not connected yet.</summary>
    int? VersionOf(NodeId node) => null;

    /// <summary>Whether <see cref="Controller"/> accepts a timeout with a command, and retries the command until that timeout
    /// expires.</summary>
    internal bool RetriesCommands => false;

    /// <summary>Whether this node's controller has stopped, because it cannot read or write the metadata.</summary>
    internal bool IsStopped => false;

    /// <summary>On the metadata leader: why reassignments wait for disk space, if they do.</summary>
    internal string? SpaceWait => null;
}

/// <summary>Holds the controller's latest image for readers on other threads.</summary>
internal sealed class PublishedImage : IDeletionDecisions
{
    private ClusterImage _forClients = ClusterImage.Empty;
    private int _leader = NodeId.None.Value;
    private IActorRef? _substitute;
    private ImmutableDictionary<NodeId, int> _versions = ImmutableDictionary<NodeId, int>.Empty;

    /// <summary>Raised on the controller's thread for each new image, so handlers must return quickly.</summary>
    public event Action? Published;

    /// <summary>Includes the hidden topics.</summary>
    public ClusterImage Current => ForClients.WithHidden;

    public ClusterImage ForClients => Volatile.Read(ref _forClients);

    public NodeId Leader
    {
        get => new(Volatile.Read(ref _leader));
        set => Volatile.Write(ref _leader, value.Value);
    }

    /// <summary>Null until the node has registered. Only the controller sets it, before it publishes the image.</summary>
    public AppliedHistory? History
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>Where <see cref="Current"/> stands in the metadata log; null before the first image. It outlives a controller, so that
    /// the next one, or its substitute, never continues with another history.</summary>
    public HistoryMark? Mark
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>Handles commands while the controller is stopped; otherwise null.</summary>
    public IActorRef? Substitute
    {
        get => Volatile.Read(ref _substitute);
        set => Volatile.Write(ref _substitute, value);
    }

    /// <summary>The metadata versions of the nodes that have connected. Only the controller sets it.</summary>
    public ImmutableDictionary<NodeId, int> Versions
    {
        get => Volatile.Read(ref _versions);
        set => Volatile.Write(ref _versions, value);
    }

    /// <inheritdoc cref="IClusterMetadata.SpaceWait"/>
    public string? SpaceWait
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    public TopicFate FateOf(Guid topicId) => Current.FateOf(topicId);

    public string? NameOf(Guid topicId) => Current.Topic(topicId)?.OwnName ?? Current.Trash.GetValueOrDefault(topicId)?.Name;

    public bool IsHidden(Guid topicId) => Current.IsHidden(topicId);

    public bool IsRebuilding(Guid topicId, int partition) => Current.Topic(topicId)?.Partition(partition)?.Move?.Kind == MoveKind.Rebuild;

    public string? TrashIdOf(Guid topicId) => Current.Trash.GetValueOrDefault(topicId)?.Id;

    public IReadOnlyDictionary<string, string>? TrashedConfigsOf(Guid topicId) =>
        Current is var image && image.Trash.TryGetValue(topicId, out var entry) ? image.AllDefaults.SetItems(entry.Configs) : null;

    /// <summary>Null before the node has registered, when its image knows no topics.</summary>
    public RestoreSources? RestoreSourcesOn(NodeId self) =>
        Current is { Version: > 0 } image ? new(image.Topics.Values.Select(TrashEntry.RestoredInto).OfType<string>(), self) : null;

    /// <summary>Only the controller calls this.</summary>
    public void Publish(ClusterImage image)
    {
        Check.That(image.Version >= Current.Version);
        Volatile.Write(ref _forClients, image.ForClients());
        Published?.Invoke();
    }
}

/// <summary>The metadata of a node as its client connections see it.</summary>
internal sealed class ClusterMetadata(PublishedImage image, IActorRef controller) : IClusterMetadata
{
    public ClusterImage Current => image.ForClients;

    public NodeId Leader => image.Leader;

    public IActorRef Controller => image.Substitute ?? controller;

    public bool RetriesCommands => true;

    public bool IsStopped => image.Substitute is not null;

    public string? SpaceWait => IsStopped ? null : image.SpaceWait;

    public int? VersionOf(NodeId node) => image.Versions.TryGetValue(node, out var version) ? version : null;
}
