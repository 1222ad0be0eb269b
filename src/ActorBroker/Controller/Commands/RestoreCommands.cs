using System.Text.Json.Serialization;
using ActorBroker.Cluster;
using ActorBroker.Controller.Balancing;
using ActorBroker.Messages;

namespace ActorBroker.Controller.Commands;

/// <summary>Command: commit a record that changes nothing. The reply, <see cref="MetadataCommitted"/>, arrives when the sender's image
/// has every earlier change.</summary>
internal sealed record MetadataBarrier([property: JsonPropertyName("Id")] RequestId Id) : IControllerCommand;

/// <summary>Command: add the topics and settings of a cluster snapshot that this cluster lacks. Answered by
/// <see cref="MetadataCommitted"/>.</summary>
/// <param name="Settings">Users, ACLs, quotas, group settings, topic defaults and the end of the producer IDs.</param>
internal sealed record RestoreMetadata(
    [property: JsonPropertyName("Id")] RequestId Id,
    [property: JsonPropertyName("Settings")] StoredCluster? Settings,
    [property: JsonPropertyName("Topics")] SnapshotTopic[] Topics) : IControllerCommand;

internal sealed record MetadataCommitted(
    [property: JsonPropertyName("Id")] RequestId Id,
    [property: JsonPropertyName("ProducerIdsEnd")] long ProducerIdsEnd) : IReply;

/// <summary>A topic without its placement.</summary>
internal sealed record SnapshotTopic(
    [property: JsonPropertyName("Id")] Guid Id,
    [property: JsonPropertyName("Name")] string Name,
    [property: JsonPropertyName("Partitions")] int Partitions,
    [property: JsonPropertyName("Replicas")] int Replicas,
    [property: JsonPropertyName("IsTiered")] bool IsTiered,
    [property: JsonPropertyName("Configs")] Dictionary<string, string> Configs);

/// <summary>The metadata leader's part in snapshots and restores. Both commands are idempotent.</summary>
internal static class RestoreCommands
{
    public static void Execute(IMetadataLeader leader, MetadataBarrier command, CommandSender sender) =>
        Commit(leader, [new ProducerIdsReserved(leader.ProposedState.ProducerIdsEnd)], command.Id, sender);

    public static void Execute(IMetadataLeader leader, RestoreMetadata command, CommandSender sender)
    {
        var state = leader.ProposedState;
        List<IMetadataEvent> events = [new ProducerIdsReserved(command.Settings?.ProducerIdsEnd ?? state.ProducerIdsEnd)];
        events.AddRange(command.Settings is null ? [] : EventsOf(command.Settings, state.Image));
        var totals = new TopicTotals(state.Image);
        foreach (var topic in command.Topics.Where(topic => leader.ProposedState.Image.Topic(topic.Id) is null))
        {
            var isTaken = state.Image.Topic(topic.Name) is not null;
            if (isTaken || Placement.Assign(
                state.Image, topic.Partitions, topic.Replicas, null, leader.SuitsNewPartitions, totals) is not { } placed)
            {
                leader.Reply(sender, isTaken
                    ? new ControllerRefused(command.Id, ControllerError.TopicExists, $"a client has created topic {topic.Name}: delete it")
                    : new(command.Id, ControllerError.InvalidReplicationFactor, $"topic {topic.Name} needs {topic.Replicas} nodes"));
                return;
            }

            int[][] replicas = [.. placed.Select(nodes => nodes.Select(node => node.Value).ToArray())];
            events.Add(new TopicCreated(topic.Id, topic.Name, IsInternal: false, replicas, topic.Configs, state.DeletedEpochsEnd));
            state = state.Apply(events[^1]);
            totals.Add(state.Image.TopicsById[topic.Id], state.Image);
        }

        Commit(leader, events, command.Id, sender);
    }

    /// <summary>Existing users keep their passwords, so the operator is not locked out.</summary>
    private static IEnumerable<IMetadataEvent> EventsOf(StoredCluster settings, ClusterImage image) =>
    [
        new TopicConfigured("", settings.TopicDefaults ?? []),
        new AccessChanged([.. (settings.Access ?? []).Except(image.Access.Rules)], []),
        .. (settings.Users ?? []).Where(user => !image.Users.ContainsKey(user.Name)),
        .. settings.Quotas ?? [],
        .. settings.Groups ?? [],
    ];

    public static void Commit(IMetadataLeader leader, List<IMetadataEvent> events, RequestId id, CommandSender sender) =>
        leader.Propose(events, isCommitted => leader.Reply(sender, isCommitted
            ? new MetadataCommitted(id, leader.ProposedState.ProducerIdsEnd)
            : new ControllerRefused(id, ControllerError.NotAvailable, "The metadata leader has changed.")));
}
