using System.ComponentModel;
using ActorBroker.Messages;

namespace ActorBroker.Client;

/// <summary>The earlier name of <see cref="MetricsAdmin"/>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class FiguresAdmin
{
    /// <summary>The earlier name of <see cref="MetricsAdmin.DescribeMetricsAsync"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static Task<NodeFigures?> DescribeFiguresAsync(
        this BrokerAdmin admin, NodeId node, TimeSpan? timeout = null, CancellationToken ct = default) =>
        admin.DescribeMetricsAsync(node, timeout, ct);
}
