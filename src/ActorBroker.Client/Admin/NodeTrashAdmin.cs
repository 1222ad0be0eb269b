using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;

namespace ActorBroker.Client;

/// <summary>Requests for one node's trash and alarms.</summary>
internal static class NodeTrashAdmin
{
    /// <summary>A node's entries with their sizes.</summary>
    /// <param name="topic">Empty for all. For a topic that the client may read, the response also has the node's room for a copy.</param>
    public static async Task<DescribeClusterResponse.TrashData?> MeasureTrashAsync(
        this BrokerAdmin admin, NodeId node, string topic, TimeSpan? timeout, CancellationToken ct)
    {
        var request = new ListTrashRequest { Topic = topic, IncludeSizes = true };
        var response = await admin.AskNodeAsync<ListTrashResponse>(
            node, $"Could not measure the trash of node {node}", request, timeout, ct).ConfigureAwait(false);
        return response.Trash;
    }

    /// <summary>Ends one entry of an alarm. Succeeds too if it has ended already.</summary>
    public static Task AcceptAlarmEntryAsync(
        this BrokerAdmin admin, NodeId node, DescribeClusterResponse.AlarmData entry, CancellationToken ct)
    {
        var request = new AcceptAlarmRequest { EntryId = entry.EntryId, Topic = entry.Topic };
        return admin.AskNodeAsync<AcceptAlarmResponse>(node, $"Could not accept the alarm on node {node}", request, timeout: null, ct);
    }
}
