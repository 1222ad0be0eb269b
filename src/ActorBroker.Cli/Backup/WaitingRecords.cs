using ActorBroker.Cli.Administration;
using ActorBroker.Client;
using ActorBroker.Messages;

namespace ActorBroker.Cli.Backup;

/// <summary>Records that wait for their time. No client can read them, so no backup has them.</summary>
internal static class WaitingRecords
{
    /// <returns>By topic, where there are any; null: not all leaders tell it.</returns>
    public static async Task<IReadOnlyDictionary<string, long>?> CountAsync(BrokerAdmin admin, CancellationToken ct)
    {
        var leaders = (await admin.ListTopicsAsync(ct: ct)).SelectMany(topic => topic.Partitions, (_, partition) => partition.Leader).Distinct();
        var nodes = await Task.WhenAll(leaders.Where(node => node != NodeId.None).Select(node => admin.DescribeFiguresAsync(node, ct: ct).OrNothingAsync()));
        return nodes.Contains(null) ? null : nodes.SelectMany(node => node!.Topics)
            .SelectMany(topic => topic.Replicas.Where(replica => replica is { IsLeader: true, Waiting: > 0 }), (topic, replica) => (topic.Name, replica.Waiting))
            .GroupBy(each => each.Name, each => each.Waiting).ToDictionary(topic => topic.Key, topic => topic.Sum());
    }
}
