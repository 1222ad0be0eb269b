using System.Globalization;
using ActorBroker.Client;

namespace ActorBroker.Connect.Running;

/// <summary>Holds back what an earlier release could not read, while the cluster can return to that release.</summary>
/// <param name="client">Null if the sink runs without a cluster.</param>
internal sealed class UpgradeGate(BrokerClient? client)
{
    /// <summary>The metadata version of release 1.4.0.</summary>
    private const int WaitingRowsVersion = 12;

    /// <summary>The metadata version of release 1.5.0.</summary>
    private const int StatusWaitsVersion = 13;

    private bool _isOpen;

    /// <summary>Whether a status may say what its connector waits for.</summary>
    public static Task<bool> AllowsStatusWaitsAsync(BrokerAdmin admin, string topic, CancellationToken ct) =>
        IsFinalizedAsync(admin, topic, StatusWaitsVersion, ct);

    /// <summary>Stops the target unless the upgrade is finalized, so that the row waits in the log instead. Release 1.3.0 would never
    /// write a row that waits outside its target.</summary>
    /// <param name="target">With its kind, like "table orders".</param>
    public async Task AllowWaitingAsync(string target, string topic, CancellationToken ct)
    {
        _isOpen = _isOpen || client is null || await IsFinalizedAsync(client.Admin, topic, WaitingRowsVersion, ct);
        if (_isOpen) return;
        throw new ConnectorException($"{target} has a row with the same unique value or with an equal key of another spelling, like a and "
            + "A, so a new row must wait for its delete. "
            + $"A rollback to 1.3.0 would lose that row: upgrade all nodes and workers, and run `{UpgradeNames.FinalizeCommand}`");
    }

    private static async Task<bool> IsFinalizedAsync(BrokerAdmin admin, string topic, int version, CancellationToken ct)
    {
        // Another kind of cluster has nothing to finalize. A node of 1.3.0 reports no version either, but it has this setting.
        if ((await admin.DescribeConfigsAsync(topic, ct: ct)).All(setting => setting.Name != TableNames.Enable)) return true;
        var nodes = (await admin.DescribeClusterAsync(ct: ct)).Nodes.Select(node => node.Id).ToArray();
        return (await admin.DescribeConfigsAsync(nodes, ct: ct)).Values.SelectMany(settings => settings).Any(setting =>
            setting.Name == UpgradeNames.ClusterVersion && int.Parse(setting.Value!, CultureInfo.InvariantCulture) >= version);
    }
}
