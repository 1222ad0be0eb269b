using ActorBroker.Messages;
using ActorBroker.Registry.Validation;

namespace ActorBroker.Validation;

/// <summary>The outcome of one read of the schema registry's topic to its end.</summary>
/// <param name="Read">Counts the reads, from 1.</param>
/// <param name="StartedAt">A timestamp of the node's clock.</param>
/// <param name="Catalog">From the last read that succeeded; null if none has.</param>
/// <param name="TopicId">Empty if the topic does not exist.</param>
/// <param name="Failure">Why this read has failed, or null.</param>
internal sealed record RegistryView(long Read, long StartedAt, SchemaCatalog? Catalog, Guid TopicId, long End, string? Failure);

/// <summary>This node's copy of the schema registry. It is read only while validated topics get batches.</summary>
/// <remarks>Written by <see cref="RegistryReaderActor"/>, and read from any thread.</remarks>
/// <param name="refresh">Asks for a read in the background.</param>
internal sealed class RegistryCache(ValidationContext node, Action refresh)
{
    public static readonly TopicPartition Partition = new(InternalNames.Schemas, 0);

    /// <summary>A steady producer never waits, because the copy is refreshed at half of its maximum age.</summary>
    private static readonly TimeSpan AgeMax = TimeSpan.FromSeconds(1), RefreshAge = AgeMax / 2;

    /// <summary>For how long after a failed read the schemas that are known are used without waiting for another read.</summary>
    private static readonly TimeSpan OutageAgeMax = TimeSpan.FromSeconds(10);

    private RegistryView? _view;
    private long _readsStarted;
    private int _isRefreshing;

    public long ReadsStarted => Volatile.Read(ref _readsStarted);

    public RegistryView? Last => Volatile.Read(ref _view);

    /// <summary>Returns the last view, if it has a catalog and is recent enough to accept records by.</summary>
    public RegistryView? Usable() => Recent() is { Catalog: not null } view ? view : null;

    /// <summary>Returns the last view, unless another read should be awaited.</summary>
    public RegistryView? Recent()
    {
        if (Last is not { } view) return null;
        var age = node.Clock.GetElapsedTime(view.StartedAt);
        if (age > RefreshAge && Interlocked.Exchange(ref _isRefreshing, 1) == 0) refresh();
        return (view.Failure is null ? age <= AgeMax && !IsKnownToBeBehind(view) : age <= OutageAgeMax) ? view : null;
    }

    /// <returns>The number of the read.</returns>
    public long StartRead() => Interlocked.Increment(ref _readsStarted);

    public void Publish(RegistryView view)
    {
        Volatile.Write(ref _view, view);
        Volatile.Write(ref _isRefreshing, 0);
    }

    private bool IsKnownToBeBehind(RegistryView view) =>
        (node.Metadata.Current.Topic(Partition.Topic)?.Id ?? Guid.Empty) != view.TopicId
        || node.Partitions.Find(Partition)?.Metrics?.HighWatermark > view.End;
}
