using ActorBroker.Client.Wire;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;

namespace ActorBroker.Client;

/// <summary>Requests to one node's trash, which also stores its alarms.</summary>
internal static class NodeTrashAdmin
{
    /// <summary>A node's entries with their sizes.</summary>
    /// <param name="topic">Empty for all. For a topic that the client may read, the response also has the node's room for a copy.</param>
    public static Task<DescribeClusterResponse.TrashData?> MeasureTrashAsync(
        this BrokerAdmin admin, NodeId node, string topic, TimeSpan? timeout, CancellationToken ct) => SendAsync(
        admin, node, $"Could not measure the trash of node {node}", new() { Action = TrashNames.List, Topic = topic, IncludeSizes = true },
        timeout, ct);

    /// <summary>Ends one entry of an alarm. Succeeds too if it has ended already.</summary>
    public static Task AcceptAlarmEntryAsync(
        this BrokerAdmin admin, NodeId node, DescribeClusterResponse.AlarmData entry, CancellationToken ct) => SendAsync(
        admin, node, $"Could not accept the alarm on node {node}",
        new() { Action = TrashNames.AcceptAlarm, EntryId = entry.EntryId, Topic = entry.Topic }, timeout: null, ct);

    private static Task<DescribeClusterResponse.TrashData?> SendAsync(
        BrokerAdmin admin, NodeId node, string failure, DescribeClusterRequest.TrashCommand command, TimeSpan? timeout,
        CancellationToken ct)
    {
        var request = new DescribeClusterRequest { Trash = command };
        return admin.Brokers.RetryAsync(failure, async end =>
        {
            await admin.Brokers.MetadataAsync([], end).ConfigureAwait(false);
            var broker = await admin.Brokers.ConnectToNodeAsync(node, end).ConfigureAwait(false);
            var response = await admin.Brokers.RequestAsync<DescribeClusterResponse>(broker, request, end).ConfigureAwait(false);
            KafkaErrors.ThrowIf(response.ErrorCode, failure, response.ErrorMessage);
            return response.Trash;
        }, timeout, ct);
    }
}
