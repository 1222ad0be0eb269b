using ActorBroker.Client.Wire;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;

namespace ActorBroker.Client;

/// <summary>Requests that concern one given node.</summary>
internal static class NodeExchange
{
    /// <summary>Sends a request until it succeeds, fails for good or times out.</summary>
    /// <param name="failure">The start of the error message.</param>
    public static Task<T> AskNodeAsync<T>(
        this BrokerAdmin admin, NodeId node, string failure, IRequest request, TimeSpan? timeout, CancellationToken ct)
        where T : IResponseWithError => admin.Brokers.RetryAsync(failure, async end =>
        {
            await admin.Brokers.MetadataAsync([], end).ConfigureAwait(false);
            var broker = await admin.Brokers.ConnectToNodeAsync(node, end).ConfigureAwait(false);
            var response = await admin.Brokers.RequestAsync<T>(broker, request, end).ConfigureAwait(false);
            KafkaErrors.ThrowIf(response.ErrorCode, failure, response.ErrorMessage);
            return response;
        }, timeout, ct);
}
