using System.Diagnostics.Metrics;
using ActorBroker.Ingest;
using ActorBroker.Messages;

namespace ActorBroker.Node;

/// <summary>The metrics of the ingest ports. No label comes from a client.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class IngestMetrics : IDisposable
{
    public const string MeterName = "ActorBroker.Ingest";

    private readonly Meter _meter;
    private readonly Counter<long> _requests, _records, _rejected;

    public IngestMetrics(NodeId node, HttpConnections connections, MemoryBudget memory)
    {
        _meter = new Meter(new MeterOptions(MeterName) { Tags = [new("actorbroker.node.id", node.Value)] });
        _requests = _meter.CreateCounter<long>("actorbroker.ingest.requests", "{request}", "Requests to the ingest ports, by HTTP status.");
        _records = _meter.CreateCounter<long>("actorbroker.ingest.records", "{record}", "Events and OTLP items that were committed.");
        _rejected = _meter.CreateCounter<long>(
            "actorbroker.ingest.rejected", "{record}", "Invalid events and OTLP items in requests that were otherwise accepted.");
        _meter.CreateObservableGauge(
            "actorbroker.ingest.connections", () => connections.Count, "{connection}", "Open connections of the ingest ports.");
        _meter.CreateObservableGauge("actorbroker.ingest.memory", () => memory.Taken, "By", "Memory that ingest requests hold.");
    }

    public void CountRequest(string protocol, int status) => _requests.Add(1, new("protocol", protocol), new("status", $"{status}"));

    public void CountItems(string topic, int stored, int rejected)
    {
        var label = new KeyValuePair<string, object?>("topic", topic);
        _records.Add(stored, label);
        _rejected.Add(rejected, label);
    }

    public void Dispose() => _meter.Dispose();
}
