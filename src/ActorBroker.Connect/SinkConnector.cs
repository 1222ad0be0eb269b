using ActorBroker.Messages;

namespace ActorBroker.Connect;

/// <summary>Writes the committed records of the configured <c>topics</c> to an external system.</summary>
public abstract class SinkConnector : Connector
{
    public virtual SinkBatching Batching => new();

    /// <summary>Whether the target keeps one current row for each key. If so, a row that stops matching the setting <c>filter</c>, or whose
    /// <c>route</c> changes, arrives as a delete for its earlier target. Such a delete has the offset of the record that caused it, and its
    /// row may not exist.</summary>
    public virtual bool KeepsCurrentRows => false;

    /// <summary>Null for a sink that treats events and rows alike.</summary>
    internal virtual Running.TopicModes? Modes => null;

    /// <summary>False skips decoding, for a sink that only passes bytes through.</summary>
    internal virtual bool DecodesRecords => true;

    /// <summary>Is added to <see cref="SinkBatching.Linger"/>. Without it, every fetch response would end a batch.</summary>
    internal virtual TimeSpan LingerMin => TimeSpan.FromMilliseconds(20);

    /// <summary>How long the commit of offsets may be deferred, for a sink whose target skips the records that it already has.</summary>
    internal virtual TimeSpan CommitInterval => TimeSpan.Zero;

    /// <summary>Whether the sink can write its other targets after a failure, once <see cref="CheckServerAsync"/> has passed.</summary>
    internal virtual bool IsolatesTargets => false;

    /// <summary>Whether the sink needs <see cref="Running.SinkTruncates"/>.</summary>
    internal virtual bool AlignsTruncates => false;

    /// <summary>The setting that names the sink's server, with its secrets unresolved.</summary>
    internal virtual string? Address => null;

    /// <summary>What the operator must do to a target before it is filled again.</summary>
    internal virtual string EmptyingAdvice => "empty the target";

    /// <summary>Validates the target before the first batch.</summary>
    public virtual Task OpenAsync(CancellationToken ct) => Task.CompletedTask;

    /// <summary>Durably writes or rejects every record. Must be idempotent, because records are redelivered after a crash.</summary>
    public abstract Task WriteAsync(SinkBatch batch, CancellationToken ct);

    /// <summary>Repeats the checks of <see cref="OpenAsync"/>. Called regularly, and after a failure, whose remains it discards.</summary>
    internal virtual Task CheckServerAsync(CancellationToken ct) => Task.CompletedTask;

    /// <summary>Whether a target may still have rows of a partition from before a reset of the offsets.</summary>
    /// <param name="earlierState">See <see cref="Running.SinkReset.Indexes"/>.</param>
    internal virtual Task<bool> HasRowsAsync(string target, TopicPartition partition, StateEditor earlierState, CancellationToken ct) =>
        Task.FromResult(KeepsCurrentRows);

    /// <summary>Throws if a target has lost what was written to it. Called at the start, and regularly.</summary>
    /// <param name="sinkState">As <see cref="SinkBatch.Notes"/>, but only the changes of existing entries are kept.</param>
    /// <param name="target">A target, with the task's partitions that feed it.</param>
    /// <returns>Null unless rows wait. The status shows it until the next call.</returns>
    internal virtual Task<Running.RowWait?> CheckAsync(
        StateEditor sinkState, IGrouping<string, TopicPartition> target, CancellationToken ct) =>
        Task.FromResult<Running.RowWait?>(null);

    internal sealed override void Migrate(StateEditor state, StateView old)
    {
        // Release 1.0 stored no task count.
        if (!old.IsEmpty && !state.Has(SinkState.Tasks)) state[SinkState.IsOfFirstRelease] = true;
        if (Modes is not null) Running.TopicModes.Migrate(state, old);
    }
}

/// <summary>How records are batched for a sink.</summary>
/// <param name="BytesMax">A soft limit, which the last record may exceed.</param>
/// <param name="Linger">How long the first record waits for others.</param>
/// <param name="IsRepeatable">Redelivers a batch with the same boundaries, at the cost of an extra transaction.</param>
public sealed record SinkBatching(
    int RecordsMax = 5000, int BytesMax = 8 * ByteSizes.MiB, TimeSpan Linger = default, bool IsRepeatable = false);
