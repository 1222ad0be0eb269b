using ActorBroker.Client;
using Akka.Hosting;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace ActorBroker.Hosting;

internal static class HealthTags
{
    /// <summary>The tags by which an application selects its readiness checks.</summary>
    public static readonly string[] Ready = ["actorbroker", "ready"];
}

/// <summary>Checks that the embedded node serves clients. Degraded if some partitions are unavailable.</summary>
internal sealed class NodeHealthCheck(HostedNode node) : IAkkaHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(AkkaHealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var serving = node.Serving;
        if (!serving.IsCompletedSuccessfully || serving.Result.Ended.IsCompleted)
        {
            var reason = serving.Exception?.InnerException?.Message ?? (serving.IsCompleted ? "it has ended" : "it is starting");
            return Task.FromResult(
                new HealthCheckResult(context.Registration.FailureStatus, $"The broker node serves no clients: {reason}."));
        }

        var health = serving.Result.Health();
        return Task.FromResult(health.Status == "ok"
            ? HealthCheckResult.Healthy($"Broker node {health.NodeId} serves {health.Partitions} partitions at {health.Kafka}.")
            : HealthCheckResult.Degraded($"Broker node {health.NodeId} is degraded. "
                + (health.LeaderlessPartitions > 0 ? $"Partitions without a leader: {health.LeaderlessPartitions}. " : "")
                + string.Join(" ", health.Fenced.Select(fenced => $"{fenced.Partition}: {fenced.Reason}").Append(health.Disk))));
    }
}

/// <summary>Checks that a broker responds to the client.</summary>
internal sealed class ClientHealthCheck : IAkkaHealthCheck
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(3);

    public async Task<HealthCheckResult> CheckHealthAsync(AkkaHealthCheckContext context, CancellationToken cancellationToken = default)
    {
        try
        {
            var cluster = await BrokerClient.Get(context.ActorSystem).Admin.DescribeClusterAsync(
                RequestTimeout, cancellationToken).ConfigureAwait(false);
            return HealthCheckResult.Healthy($"{cluster.Nodes.Length} brokers of cluster {cluster.ClusterId} are known.");
        }
        catch (BrokerException cause)
        {
            return new HealthCheckResult(context.Registration.FailureStatus, cause.Message, cause);
        }
    }
}
