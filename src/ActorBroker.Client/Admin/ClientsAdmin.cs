using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;

namespace ActorBroker.Client;

/// <summary>The request behind the lineage map. Applications should use <c>actorbroker lineage --json</c> or the management API.</summary>
internal static class ClientsAdmin
{
    /// <summary>Returns the clients that a node has seen, as far as the caller's ACLs allow.</summary>
    /// <returns>Null if the broker does not support this ActorBroker extension.</returns>
    public static async Task<DescribeClusterResponse.ClientsData?> DescribeClientsAsync(
        this BrokerAdmin admin, NodeId node, TimeSpan? timeout = null, CancellationToken ct = default)
    {
        var response = await admin.AskNodeAsync<DescribeNodeClientsResponse>(
            node, $"Could not get the clients of node {node}", new DescribeNodeClientsRequest(), timeout, ct).ConfigureAwait(false);
        return response.Clients;
    }
}
