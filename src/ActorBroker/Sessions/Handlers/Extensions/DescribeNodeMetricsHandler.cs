using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;

namespace ActorBroker.Sessions.Handlers.Extensions;

/// <summary>Returns this node's metrics and alarms.</summary>
internal sealed class DescribeNodeMetricsHandler() : RequestHandler<DescribeNodeMetricsRequest>(ApiKey.DescribeNodeMetrics)
{
    protected override void Handle(PendingRequest request, DescribeNodeMetricsRequest body) => new NodeMetricsOperation(request).Start();
}
