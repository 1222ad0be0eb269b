using ActorBroker.Log;
using ActorBroker.Partitions.Hosting;
using ActorBroker.Topics;

namespace ActorBroker.Partitions.Recovery;

/// <summary>Records where a partition continues after an unclean election. Only the surviving replica knows that offset, and the groups
/// that have read past it need it to be rewound.</summary>
internal static class UncleanElectionAlarm
{
    public const string Cause = "after an unclean election";

    /// <summary>Call it before the replica's new term is durable. No group reads an internal topic, and an undelete tells of the election
    /// by itself.</summary>
    /// <exception cref="LogIOException">The alarm could not be stored.</exception>
    public static void RaiseIfDue(PartitionActor actor, ReplicaAssignment assignment, Offset end)
    {
        // A leader failure that a test injects has no replicas, and loses nothing.
        var name = actor.PartitionContext.Name;
        if (assignment is { IsSoleSurvivor: true, Replicas: [_] } && !TopicNames.IsInternal(name.Topic) && !actor.Topic.IsHidden)
        {
            actor.PartitionContext.Storage.Disposal.RaisePossibleLoss(
                name, end.Value, $"acknowledged records of {name} may be missing from offset {end} on, {Cause}");
        }
    }
}
