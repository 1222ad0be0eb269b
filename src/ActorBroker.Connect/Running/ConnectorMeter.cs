using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using ActorBroker.Client.Connectors;

namespace ActorBroker.Connect.Running;

/// <summary>The statuses of one worker's connectors, as metrics.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class ConnectorMeter : IDisposable
{
    private readonly Meter _meter = new(ConnectWorker.MeterName);
    private readonly ConcurrentDictionary<(string Connector, int Task), ConnectorStatus> _statuses = [];

    public ConnectorMeter()
    {
        Gauge("lag", "Lag behind the source, in the connector's unit.",
            status => status.Lag?.Unit == KnownLosses.UnknownLag ? null : status.Lag?.Amount);
        Flag(
            "stuck", "1 while the connector is failing or stalled.",
            status => status.State is ConnectorState.Failing or ConnectorState.Stalled);
        Flag("alarm", "1 while its source needs attention, such as a replication slot that retains too much WAL.",
            status => status.Lag?.Alarm is not null);
        _meter.CreateObservableCounter(
            "actorbroker.connector.records", () => Each(status => status.Records), "{record}",
            "Records delivered since the connector started on this worker.");
        _meter.CreateObservableCounter(
            "actorbroker.connector.dead_letters", () => Each(status => status.DeadLetters), "{record}",
            "Records rejected since the connector started on this worker.");
    }

    public void SetStatus(string connector, int task, ConnectorStatus status) => _statuses[(connector, task)] = status;

    /// <summary>Removes a task's status, unless a newer revision has replaced it.</summary>
    public void Forget(string connector, int task, ConnectorStatus status) =>
        _statuses.TryRemove(KeyValuePair.Create((connector, task), status));

    public void Dispose() => _meter.Dispose();

    private void Gauge(string name, string description, Func<ConnectorStatus, long?> read) =>
        _meter.CreateObservableGauge($"actorbroker.connector.{name}", () => Each(read), description: description);

    private void Flag(string name, string description, Func<ConnectorStatus, bool> isSet) => _meter.CreateObservableGauge(
        $"actorbroker.connector.{name}", () => Each(status => isSet(status) ? 1 : 0, max: 1), description: description);

    /// <summary>The sum over each connector's tasks on this worker.</summary>
    private IEnumerable<Measurement<long>> Each(Func<ConnectorStatus, long?> read, long max = long.MaxValue) =>
        from each in _statuses
        let value = read(each.Value)
        where value is not null
        group value.Value by each.Key.Connector into tasks
        select new Measurement<long>(Math.Min(tasks.Sum(), max), new KeyValuePair<string, object?>("connector", tasks.Key));
}
