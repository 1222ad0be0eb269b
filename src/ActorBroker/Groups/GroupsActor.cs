using ActorBroker.Cluster;
using ActorBroker.Coordination;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using ActorBroker.Topics;
using Akka.Actor;

namespace ActorBroker.Groups;

/// <summary>Finds the coordinator of a group, and routes group commands to the coordinators on this node.</summary>
internal sealed class GroupsActor : CoordinatorsActor
{
    private readonly GroupSettings _settings;
    private readonly PartitionDirectory _directory;
    private readonly TimeProvider _clock;

    public GroupsActor(NodeId node, GroupSettings settings, IClusterMetadata metadata, PartitionDirectory directory, TimeProvider clock)
        : base(node, TopicNames.ConsumerOffsets, settings.OffsetsPartitions, metadata, directory)
    {
        (_settings, _directory, _clock) = (settings, directory, clock);
        Receive<IGroupCommand>(OnGroupCommand);
        Receive<EndGroupTransaction>(OnEndTransaction);
        Receive<StoreShareState>(OnStoreShareState);
        Receive<ListGroups>(OnList);
        Receive<ExpireOffsets>(OnExpire);
        Receive<StartAllCoordinators>(_ => StartAllCoordinators());
    }

    protected override Props PropsOf(TopicPartition partition, PartitionRoute leader)
    {
        // The fields are copied to locals, which Props.Create can read without the cost of compiling the expression.
        var (settings, metadata, directory, clock) = (_settings, Metadata, _directory, _clock);
        return Props.Create(() => new GroupCoordinatorActor(partition, leader, settings, metadata, directory, clock));
    }

    private void OnGroupCommand(IGroupCommand command)
    {
        if (Topic is { } topic && Find(topic, command.GroupId) is { } coordinator)
        {
            coordinator.Forward(command);
        }
        else
        {
            Sender.Tell(new GroupRefused(command.Id, GroupError.NotCoordinator));
        }
    }

    private void OnEndTransaction(EndGroupTransaction command)
    {
        if (Topic is { } topic && command.Partition < topic.Partitions.Length && Find(topic, command.Partition) is { } coordinator)
        {
            coordinator.Forward(command);
        }
        else
        {
            Sender.Tell(command.Refusal);
        }
    }

    private void OnStoreShareState(StoreShareState command)
    {
        if (Topic is { } topic && Find(topic, command.Key.Group) is { } coordinator)
        {
            coordinator.Forward(command);
        }
        else
        {
            Sender.Tell(command.Reply(ShareStoreOutcome.Unavailable));
        }
    }

    private void OnList(ListGroups command) => QueryAll<GroupsListed>(command, (listed, isComplete) => new GroupsListed(
        command.Id,
        listed.Select(each => each.Error)
            .FirstOrDefault(error => error != GroupError.None, isComplete ? GroupError.None : GroupError.CoordinatorNotAvailable),
        [.. listed.SelectMany(each => each.Groups).OrderBy(each => each.GroupId, StringComparer.Ordinal)]));

    private void OnExpire(ExpireOffsets command)
    {
        foreach (var coordinator in Coordinators)
        {
            coordinator.Tell(command);
        }
    }
}

/// <summary>Reply: the command was rejected.</summary>
internal sealed record GroupRefused(RequestId Id, GroupError Error) : IReply;
