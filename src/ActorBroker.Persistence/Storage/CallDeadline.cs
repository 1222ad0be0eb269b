using ActorBroker.Client;
using ActorBroker.Messages;
using Akka.Configuration;

namespace ActorBroker.Persistence.Storage;

/// <summary>Fails a plugin's call just before Akka's circuit breaker would, because the breaker's error has no cause.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class CallDeadline(BrokerClient client, Config plugin, params TopicSource[] topics)
{
    private readonly TimeSpan _timeout = plugin.GetTimeSpan("circuit-breaker.call-timeout");
    private Task<string>? _diagnosis;

    /// <summary>The time for the diagnosis, and again for the error to reach the breaker.</summary>
    private TimeSpan Margin => TimeSpan.FromSeconds(Math.Min(0.5, _timeout.TotalSeconds / 20));

    public async Task<T> WaitAsync<T>(string persistenceId, Task<T> call)
    {
        try
        {
            return await (_timeout > TimeSpan.Zero ? call.WaitAsync(_timeout - (2 * Margin)) : call).ConfigureAwait(false);
        }
        catch (TimeoutException) when (!call.IsFaulted)
        {
            // All entities time out together, so they share one diagnosis.
            var diagnosis = _diagnosis is { IsCompleted: false } running ? running : _diagnosis = DiagnoseAsync();
            var cause = await diagnosis.ConfigureAwait(false);
            return call.IsCompleted ? await call.ConfigureAwait(false) : throw new TimeoutException(
                $"A request for '{persistenceId}' to topic {topics[0].Name} at {string.Join(',', client.Admin.Options.ContactPoints)} "
                + $"did not finish within {_timeout.TotalSeconds} s (circuit-breaker.call-timeout). {cause}");
        }
    }

    private async Task<string> DiagnoseAsync()
    {
        try
        {
            var described = await client.Admin.DescribeTopicsAsync([.. topics.Select(topic => topic.Name)], Margin / 2)
                .ConfigureAwait(false);
            var partitions = described.SelectMany(topic => topic.Partitions.Select((_, number) => new TopicPartition(topic.Name, number)));
            await client.Admin.OffsetsAsync([.. partitions], OffsetSpec.ConfirmedLatest, Margin / 2).ConfigureAwait(false);
            return "Its leaders respond now. Run `actorbroker doctor` to find slow disks or missing replicas.";
        }
        catch (BrokerException failure)
        {
            return failure.Message;
        }
    }
}
