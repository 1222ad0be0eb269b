using System.Text.Json.Serialization;
using ActorBroker.Partitions.Keys.Index;
using ActorBroker.Partitions.Replicas;
using ActorBroker.Topics;
using Akka.Actor;

namespace ActorBroker.Partitions.Keys;

/// <summary>Event: a leader has checked the partition of every key in its log.</summary>
/// <param name="Status">The topic's <c>key.index.status</c> as the leader knows it, which identifies the check.</param>
/// <param name="Partitioner">What the keys were checked against; empty for both partitioners.</param>
/// <param name="NotMurmur2">The offset of a record that murmur2 puts elsewhere, or −1.</param>
/// <param name="NotCrc32">The same for crc32.</param>
internal sealed record KeyPlacementChecked(
    [property: JsonPropertyName("TopicId")] Guid TopicId,
    [property: JsonPropertyName("Partition")] int Partition,
    [property: JsonPropertyName("Status")] string Status,
    [property: JsonPropertyName("Partitioner")] string Partitioner,
    [property: JsonPropertyName("NotMurmur2")] long NotMurmur2,
    [property: JsonPropertyName("NotCrc32")] long NotCrc32);

/// <summary>Reports a partition's <see cref="KeyPlacement"/> to the controller while the topic is being checked, and whenever it has a
/// misplaced record. It repeats the report until the topic's status changes, so neither side has to store it.</summary>
/// <remarks>Owner: <see cref="KeyLeader"/>.</remarks>
internal sealed class PlacementReporter(IPartitionView actor, Replica replica, KeyedLog keys)
{
    private static readonly ExponentialBackoff Pauses = new(TimeSpan.FromMilliseconds(500), TimeSpan.FromSeconds(8));

    private KeySettings? _reportedFor;
    private RepeatReport? _awaited;
    private TimeSpan _pause;

    /// <summary>The partition must stay active meanwhile.</summary>
    public bool IsPending => Topic.IsChecking || (!Topic.IsMisplaced && Misplaced != default);

    private KeySettings Topic => actor.Topic.Keys;

    private MisplacedEnds Misplaced => keys.Index.State.Placement.From(replica.Tier.Start.Value);

    public void AfterMessage(object message)
    {
        _awaited = ReferenceEquals(message, _awaited) ? null : _awaited;
        if (!IsPending || (_awaited is not null && _reportedFor == Topic) || !keys.IsComplete || replica.AwaitsRestore
            || (Misplaced == default && keys.Index.State.Placement.HasOpenTransaction))
        {
            return;
        }

        var (context, self) = (actor.PartitionContext, actor.ActorContext.Self);
        context.Coordinators.Tell(
            new KeyPlacementChecked(
                context.TopicId, context.Name.Partition, Topic.Status, Topic.Partitioner, Misplaced.ByMurmur2 - 1, Misplaced.ByCrc32 - 1),
            self);
        _pause = _reportedFor != Topic ? Pauses.Min : Pauses.After(_pause);
        (_reportedFor, _awaited) = (Topic, new RepeatReport());
        actor.ActorContext.System.Scheduler.ScheduleTellOnce(_pause, self, _awaited, ActorRefs.NoSender);
    }

    private sealed record RepeatReport : IKeySignal;
}
