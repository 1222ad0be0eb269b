using System.Runtime.CompilerServices;
using ActorBroker.Client.Connectors;
using ActorBroker.Cluster;
using ActorBroker.Objects;
using ActorBroker.Tables;
using ActorBroker.Topics;
using Akka.Event;

namespace ActorBroker.Node;

/// <summary>For each topic that has <c>table.enable=true</c>, creates the connector that writes it to an Iceberg table. Without such a
/// topic, the connector assembly is not loaded.</summary>
internal static class TableTopicWatcher
{
    private static readonly TimeSpan Poll = TimeSpan.FromSeconds(1);

    /// <summary>The recheck recreates a connector that was deleted while its table is enabled. Otherwise the topic's retention would wait
    /// forever for the records to reach the table.</summary>
    private const int PollsPerRecheck = 60;

    public static async Task RunAsync(BrokerNode node, InternalClient client, string group, CancellationToken ct)
    {
        var (seen, lastProblem) = ((ClusterImage?)null, "");
        HashSet<(string, Guid)> enabled = [], ensured = [], disabled = [], examined = [];
        for (var polls = 1L; ; polls++)
        {
            await Task.Delay(Poll, TimeProvider.System, ct).ConfigureAwait(false);
            if (node.Metadata.Current is var image && !ReferenceEquals(image, seen))
            {
                seen = image;
                enabled = [.. image.TopicsById.Values.Where(t => TableSettings.IsEnabledIn(t.Configs)).Select(t => (t.Name, t.Id))];
                disabled = [.. image.TopicsById.Values.Where(t => t.Configs.ContainsKey(TableNames.Offsets)).Select(t => (t.Name, t.Id))
                    .Except(enabled)];
            }

            try
            {
                if (!enabled.IsSubsetOf(polls % PollsPerRecheck == 0 ? [] : ensured))
                {
                    await EnsureAsync(client, group, enabled, ct).ConfigureAwait(false);
                }

                ensured = enabled;
                if (await RestoredAmongAsync(node, disabled.Except(examined), ct).ConfigureAwait(false) is { Count: > 0 } restored)
                {
                    await EnsureAsync(client, group, restored, ct).ConfigureAwait(false);
                }

                (examined, lastProblem) = (disabled, "");
            }
            catch (Exception cause) when (!ct.IsCancellationRequested)
            {
                if (cause.Message != lastProblem) node.System.Log.Warning("Could not start tables; retrying: {0}", cause.Message);
                lastProblem = cause.Message;
            }
        }
    }

    /// <summary>A disabled table needs a connector too once it is restored, because readers find a table by its connector.</summary>
    private static async Task<HashSet<(string, Guid)>> RestoredAmongAsync(
        BrokerNode node, IEnumerable<(string, Guid)> topics, CancellationToken ct)
    {
        HashSet<(string, Guid)> restored = [];
        foreach (var (name, id) in topics)
        {
            var stored = new StoredTables(node.Bucket.Store, TableNames.ConnectorOf(name, id));
            if (await stored.ReadRestoresAsync(ct).ConfigureAwait(false) is not []) restored.Add((name, id));
        }

        return restored;
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static Task EnsureAsync(InternalClient client, string group, HashSet<(string, Guid)> topics, CancellationToken ct) =>
        TableConnector.EnsureAsync(new ConnectorCatalog(client.Client, group), topics, ct);
}
