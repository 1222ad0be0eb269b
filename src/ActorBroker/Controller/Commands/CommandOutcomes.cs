using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Cluster.Trash;
using ActorBroker.Controller.Balancing.Load;
using ActorBroker.Controller.Nodes;
using ActorBroker.Controller.Replication;

namespace ActorBroker.Controller.Commands;

/// <summary>Converts between the outcome of a command and its <see cref="CommandReceipt"/>: the result that is stored in the
/// metadata log, so that a retried command is answered instead of being executed again.</summary>
internal static class CommandOutcomes
{
    /// <returns>Null if these events need no receipt.</returns>
    public static CommandReceipt? ReceiptOf(ForwardedCommand forwarded, IReadOnlyList<IMetadataEvent> events, IReply? outcome)
    {
        var receipt = new CommandReceipt(forwarded.Origin, forwarded.CorrelationId);
        return (events, outcome) switch
        {
            ([ProducerIdsReserved], _) => null,    // a repetition only skips ids
            _ when forwarded.Command is RestoreMetadata or ReportKeyPlacement or FinalizeUpgrade or ChangeTrash => null,    // idempotent
            _ when forwarded.Command is UndeleteTopic or PurgeTopics => null,    // these too
            _ when forwarded.Command is RebalanceCluster => null,    // a repetition plans from the result of the first
            (_, null) when forwarded.Command is MovePartitions => null,    // cancellations precede the command's own record
            ([TopicCreated created, ..], _) => receipt with { TopicId = created.TopicId },
            ([.., TopicDeleted deleted], _) => receipt with { TopicId = deleted.TopicId },
            ([TopicHidden hidden], _) => receipt with { TopicId = hidden.TopicId },
            (_, MovesPlanned { Refusals: var all }) when all.Any(refusal => refusal is not null) => receipt with { Refusals = [.. all] },
            (_, NodeChanged changed) => receipt with { Loss = changed.Loss },
            _ => receipt,
        };
    }

    /// <summary>The reply to a retry of a command that is committed.</summary>
    public static IReply ReplyOf(IControllerCommand command, CommandReceipt receipt, ClusterImage image)
    {
        return command switch
        {
            CreateTopic create => Ready(create.Name, image.Topic(receipt.TopicId)),
            CreatePartitions grow => Ready(grow.Name, image.Topic(grow.Name)),
            ConfigureTopic configure => Ready(configure.Name, image.Topic(configure.Name)),
            DeleteTopic delete => new TopicGone(command.Id, delete.Name, receipt.TopicId),
            MovePartitions move => Planned(move.Targets.Length),
            ElectRemaining elect => Planned(elect.Partitions.Length),
            DrainNode drain => Changed(drain.Node),
            ThrottleNode throttle => Changed(throttle.Node),
            RemoveNode remove => Changed(remove.Node),
            ConfigureGroup => new GroupConfigChanged(command.Id),
            ChangeQuota => new QuotaChanged(command.Id),
            ChangeUsers or ChangeAccess or LogOutSession => new SecurityChanged(command.Id),
            _ => Unknown(command),
        };

        // The topic may have been deleted since.
        TopicReady Ready(string name, TopicImage? topic) =>
            new(command.Id, topic ?? new TopicImage(receipt.TopicId, name, false, [], ImmutableDictionary<string, string>.Empty));

        MovesPlanned Planned(int count) => new(command.Id, [.. receipt.Refusals ?? new MoveRefusal?[count]]);

        NodeChanged Changed(Messages.NodeId node) =>
            new(command.Id, node, image.Nodes.GetValueOrDefault(node)?.Status ?? NodeStatus.Offline, receipt.Loss);
    }

    public static ControllerRefused Unknown(IControllerCommand command) =>
        new(command.Id, ControllerError.NotAvailable, "The metadata leader has changed; check whether the change was made.");
}
