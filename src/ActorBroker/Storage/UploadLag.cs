using System.Collections.Concurrent;
using ActorBroker.Messages;

namespace ActorBroker.Storage;

/// <param name="Partition">Its <see cref="Cluster.TopicImage.StoredName"/>.</param>
/// <param name="PendingBytes">Not yet in the object store.</param>
/// <param name="Overdue">How long the oldest upload that is due has waited.</param>
/// <param name="Error">Why the last attempt failed.</param>
/// <param name="LostObjects">Describes the missing or damaged objects that readers have hit.</param>
internal sealed record PartitionUploadLag(
    TopicPartition Partition, long PendingBytes, TimeSpan Overdue, string? Error, IReadOnlyList<string> LostObjects);

/// <summary>How far uploads lag in the partitions that this node leads. Safe from any thread.</summary>
internal sealed class UploadLag(TimeProvider clock)
{
    private readonly ConcurrentDictionary<TopicPartition, (PartitionUploadLag Lag, long At)> _reports = new();

    /// <summary>A lag keeps growing between reports, so an uploader that hangs is noticed.</summary>
    public IEnumerable<PartitionUploadLag> Partitions => _reports.Select(each => each.Value).Select(report =>
        report.Lag.Overdue > TimeSpan.Zero ? report.Lag with { Overdue = report.Lag.Overdue + clock.GetElapsedTime(report.At) }
            : report.Lag);

    public void Report(PartitionUploadLag lag) => _reports[lag.Partition] = (lag, clock.GetTimestamp());

    public void Remove(TopicPartition partition) => _reports.TryRemove(partition, out _);
}
