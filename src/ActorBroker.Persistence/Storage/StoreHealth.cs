using ActorBroker.Client;
using Akka.Configuration;
using Akka.Persistence;

namespace ActorBroker.Persistence.Storage;

/// <summary>A plugin is healthy while it can read a key in every partition of its topics.</summary>
internal static class StoreHealth
{
    /// <summary>Less than the time for which Akka waits for the result.</summary>
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(5);

    public static async Task<PersistenceHealthCheckResult> CheckAsync(TopicSource[] sources, CancellationToken ct)
    {
        List<(string Partition, Task Read)> reads = [];
        try
        {
            foreach (var topic in await Task.WhenAll(sources.Select(source => source.OpenAsync())).WaitAsync(ct).ConfigureAwait(false))
            {
                for (var partition = 0; partition < topic.Partitions; partition++)
                {
                    reads.Add(($"{topic.Name}-{partition}", topic.Keys.GetVersionAsync(topic.AnyKeyOf(partition), ct)));
                }
            }

            await Task.WhenAll(reads.Select(each => each.Read)).WaitAsync(ReadTimeout, ct).ConfigureAwait(false);
            return new PersistenceHealthCheckResult(PersistenceHealthStatus.Healthy, $"Topic {sources[0].Name} is readable.");
        }
        catch (TimeoutException e)
        {
            var unread = string.Join(", ", reads.Where(each => !each.Read.IsCompletedSuccessfully).Select(each => each.Partition));
            return new PersistenceHealthCheckResult(
                PersistenceHealthStatus.Unhealthy, $"Could not read {unread} within {ReadTimeout.TotalSeconds} s.", e);
        }
        catch (Exception e) when (e is BrokerException or ConfigurationException)
        {
            return new PersistenceHealthCheckResult(PersistenceHealthStatus.Unhealthy, e.Message, e);
        }
    }
}
