namespace ActorBroker.Connect;

/// <summary>Takes the committed records of the topics that the setting <c>topics</c> names somewhere else.</summary>
public abstract class SinkConnector : Connector
{
    public virtual SinkBatching Batching => new();

    /// <summary>Before the first batch: sees that the target is in order.</summary>
    public virtual Task OpenAsync(CancellationToken ct) => Task.CompletedTask;

    /// <summary>When this is done, each record is at the target for good, or rejected. After a crash records come again, and must change nothing then.</summary>
    public abstract Task WriteAsync(SinkBatch batch, CancellationToken ct);
}

/// <summary>How records are put together for a sink.</summary>
/// <param name="BytesMax">The last record may go beyond it.</param>
/// <param name="Linger">How long the first record waits for others.</param>
/// <param name="IsRepeatable">A batch that comes again has the same bounds, at the price of a transaction more.</param>
public sealed record SinkBatching(int RecordsMax = 5000, int BytesMax = 8 * ByteSizes.MiB, TimeSpan Linger = default, bool IsRepeatable = false);
