using ActorBroker.Client.Wire;
using ActorBroker.Kafka.Messages;

namespace ActorBroker.Client;

/// <summary>Balancing by load for <see cref="BrokerAdmin"/>.</summary>
internal static class RebalanceAdmin
{
    /// <summary>Requires Alter on the cluster, or Describe for a dry run.</summary>
    /// <returns>Null if the broker does not support it.</returns>
    public static Task<RebalanceData?> RebalanceAsync(this BrokerAdmin admin, bool isDryRun, CancellationToken ct)
    {
        const string Failure = "Could not rebalance the cluster";
        return admin.Brokers.RetryAsync(Failure, async end =>
        {
            var broker = await admin.Brokers.ConnectToAnyAsync(end).ConfigureAwait(false);
            var response = await admin.Brokers.RequestAsync<RebalanceClusterResponse>(
                broker, new RebalanceClusterRequest { IsDryRun = isDryRun }, end).ConfigureAwait(false);
            KafkaErrors.ThrowIf(response.ErrorCode, Failure, response.ErrorMessage);
            return response.Plan;
        }, timeout: null, ct);
    }
}
