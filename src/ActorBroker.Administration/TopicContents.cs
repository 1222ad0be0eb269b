using ActorBroker.Client;
using ActorBroker.Messages;

namespace ActorBroker.Administration;

/// <summary>Counts the records that an action would affect. It counts offsets, so it includes transaction markers and what compaction has
/// removed.</summary>
/// <remarks>A count is null if a partition is offline or a permission is missing. That must not prevent the action itself.</remarks>
internal sealed class TopicContents(BrokerAdmin admin, TopicDescription topic, Dictionary<TopicPartition, (long Start, long End)>? ranges)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    public TopicDescription Topic => topic;

    public long? Records => ranges?.Values.Sum(range => range.End - range.Start);

    /// <summary><c>about 300 records</c>.</summary>
    public static string Text(long? records) =>
        records is { } count ? $"about {MessageFormat.Count(count, "record")}" : "an unknown number of records";

    /// <returns>Null if the topic cannot be described.</returns>
    public static async Task<TopicContents?> ReadAsync(BrokerAdmin admin, string name, CancellationToken ct)
    {
        if (await admin.FindTopicAsync(name, ct).OrNullAsync() is not { } topic) return null;
        if (topic.Partitions.Any(each => each.Leader == NodeId.None)) return new(admin, topic, ranges: null);
        TopicPartition[] partitions = [.. topic.Partitions.Select(each => new TopicPartition(name, each.Number))];
        var starts = await admin.OffsetsAsync(partitions, OffsetSpec.Earliest, Timeout, ct).OrNullAsync();
        var ends = starts is null ? null : await admin.OffsetsAsync(partitions, OffsetSpec.Latest, Timeout, ct).OrNullAsync();
        return new(admin, topic, ends?.ToDictionary(each => each.Key, each => (starts![each.Key].Offset.Value, each.Value.Offset.Value)));
    }

    /// <summary>The records of each partition before its first one that is younger than this.</summary>
    /// <returns>Also whether a partition has such records and younger ones, which may share a segment.</returns>
    public async Task<(long? Records, bool IsMixed)> OlderThanAsync(long ageMs, CancellationToken ct)
    {
        var sinceMs = Math.Max(0, admin.Options.Clock.GetUtcNow().ToUnixTimeMilliseconds() - ageMs);
        var since = OffsetSpec.AtTimestamp(DateTimeOffset.FromUnixTimeMilliseconds(sinceMs));
        if (ranges is null || await admin.OffsetsAsync(ranges.Keys, since, Timeout, ct).OrNullAsync() is not { } found) return (null, true);
        var (records, isMixed) = (0L, false);
        foreach (var (partition, (start, end)) in ranges)
        {
            var firstYoung = found[partition].Offset.Value is >= 0 and var offset ? Math.Clamp(offset, start, end) : end;
            records += firstYoung - start;
            isMixed |= start < firstYoung && firstYoung < end;
        }

        return (records, isMixed);
    }

    /// <summary>The records by which the partitions exceed a size, if all records of a partition were equally large.</summary>
    public async Task<long?> BeyondAsync(long bytesMax, CancellationToken ct)
    {
        if (ranges is null || Records == 0) return Records;
        var nodes = await Task.WhenAll(topic.Partitions.Select(each => each.Leader).Distinct()
            .Select(leader => admin.DescribeMetricsAsync(leader, Timeout, ct).OrNullAsync()));
        var sizes = PartitionProgress.LeadersOf(nodes.OfType<NodeMetrics>()).ToLookup(
            each => each.Partition, each => Math.Max(each.Metrics.Bytes, each.Metrics.RemoteBytes + each.Metrics.UploadPendingBytes));
        return ranges.Aggregate((long?)0, (sum, each) => sum + Excess(each.Value.End - each.Value.Start, sizes[each.Key].ToArray()));

        long? Excess(long records, long[] reported) => records == 0 ? 0
            : reported is not [var bytes, ..] ? null
            : bytes <= bytesMax ? 0
            : (long)Math.Ceiling((double)records * (bytes - bytesMax) / bytes);
    }
}
