using ActorBroker.Client.Wire;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;

namespace ActorBroker.Client;

/// <summary>Upgrades for <see cref="BrokerAdmin"/>.</summary>
internal static class UpgradeAdmin
{
    /// <summary>Irreversibly raises the cluster's metadata version. Requires Alter on the cluster.</summary>
    /// <param name="node">A node that supports the version.</param>
    public static Task FinalizeUpgradeAsync(this BrokerAdmin admin, NodeId node, int version, CancellationToken ct)
    {
        const string Failure = "Could not finalize the upgrade";
        var request = new UpdateFeaturesRequest
        {
            FeatureUpdates = [new() { Feature = UpgradeNames.Feature, MaxVersionLevel = (short)version }],
        };
        return admin.Brokers.RetryAsync(Failure, async end =>
        {
            await admin.Brokers.MetadataAsync([], end).ConfigureAwait(false);
            var broker = await admin.Brokers.ConnectToNodeAsync(node, end).ConfigureAwait(false);
            var response = await admin.Brokers.RequestAsync<UpdateFeaturesResponse>(broker, request, end).ConfigureAwait(false);
            KafkaErrors.ThrowIf(response.ErrorCode, Failure, response.ErrorMessage);
            return response;
        }, timeout: null, ct);
    }
}
