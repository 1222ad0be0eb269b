using ActorBroker.Client.Wire;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;

namespace ActorBroker.Client;

/// <summary>The request behind the lineage map. Applications should use <c>actorbroker lineage --json</c> or the management API.</summary>
internal static class ClientsAdmin
{
    /// <summary>Returns the clients that a node has seen, as far as the caller's ACLs allow.</summary>
    /// <returns>Null if the broker does not support this ActorBroker extension.</returns>
    public static Task<DescribeClusterResponse.ClientsData?> DescribeClientsAsync(
        this BrokerAdmin admin, NodeId node, TimeSpan? timeout = null, CancellationToken ct = default)
    {
        var failure = $"Could not get the clients of node {node}";
        return admin.Brokers.RetryAsync(failure, async end =>
        {
            await admin.Brokers.MetadataAsync([], end).ConfigureAwait(false);
            var broker = await admin.Brokers.ConnectToNodeAsync(node, end).ConfigureAwait(false);
            var response = await admin.Brokers.RequestAsync<DescribeClusterResponse>(
                broker, new DescribeClusterRequest { IncludeClients = true }, end).ConfigureAwait(false);
            KafkaErrors.ThrowIf(response.ErrorCode, failure, response.ErrorMessage);
            return response.Clients;
        }, timeout, ct);
    }
}
