using ActorBroker.Client;

namespace ActorBroker.Samples.Retries;

/// <summary>Retries with the ActorBroker client library.</summary>
public static class OneSetting
{
    public static Task RunAsync(BrokerClient client, Billing billing, CancellationToken end) => client.ProcessAsync<string, string>(
        new() { Topics = [billing.Topic], Consumer = new() { GroupId = billing.Group, Retry = RetrySettings.After(billing.Delays) } },
        (order, _) =>
        {
            billing.Book(order.Value);
            return Task.CompletedTask;
        },
        end);
}
