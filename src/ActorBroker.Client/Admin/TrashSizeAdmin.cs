using ActorBroker.Client.Wire;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;

namespace ActorBroker.Client;

/// <summary>Measures the trash, for <c>trash list</c>, restores and <c>doctor</c>.</summary>
internal static class TrashSizeAdmin
{
    /// <summary>A node's entries with their sizes. Nodes of release 1.4.0 report no sizes.</summary>
    /// <param name="topic">Empty for all. For a topic that the client may read, the response also has the node's room for a copy.</param>
    public static Task<DescribeClusterResponse.TrashData?> MeasureTrashAsync(
        this BrokerAdmin admin, NodeId node, string topic, TimeSpan? timeout, CancellationToken ct)
    {
        var failure = $"Could not measure the trash of node {node}";
        var request = new DescribeClusterRequest { Trash = new() { Action = TrashNames.List, Topic = topic, IncludeSizes = true } };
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
