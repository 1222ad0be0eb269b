namespace ActorBroker.Connect.Running;

/// <summary>A connector that consumes and commits by itself, because its target's state is committed together with its offsets.</summary>
internal abstract class SelfRunningConnector : Connector
{
    /// <summary>Set before any method is called.</summary>
    public WorkerContext Worker { get; set; } = null!;

    /// <summary>Only for <see cref="MeasureAsync"/>. It outlasts this instance.</summary>
    public PendingRecords Pending { get; set; } = null!;

    /// <param name="log">The run's transactional writer, which has already fenced all earlier runs.</param>
    public abstract Task RunAsync(ConnectorTransactions log, CancellationToken ct);

    public abstract Task<LagMeasured> MeasureAsync(StoredState state, CancellationToken ct);

    /// <summary>Deletes what the connector has written.</summary>
    public abstract Task RemoveAsync(CancellationToken ct);
}
