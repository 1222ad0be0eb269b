using System.Globalization;
using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Connect.Mirror;

/// <summary>Raises an alarm if the source's cleaner may have removed tombstones before they were mirrored.</summary>
/// <remarks>The stored entry <c>read orders-3</c> holds three numbers: a time up to which all records are mirrored, a later time, and the
/// partition's end offset at that later time. Once the mirror reaches that offset, the later time replaces the first. A tombstone that is
/// not mirrored yet stays at the source for at least <c>delete.retention.ms</c> after the first time.</remarks>
internal sealed class TombstoneLossDetector(MirrorOffsets positions, TimeProvider clock)
{
    /// <summary>How many times a partition's entry is renewed within <c>delete.retention.ms</c>.</summary>
    private const int Renewals = 4;
    private const long RenewalMinMs = 1000;

    private static readonly StateFamily<TopicPartition, long[]?> Progress = new("read ", KeyFormat.Partition, StateFormat.Optional(
        text => Array.ConvertAll(text.Split(' '), number => long.Parse(number, CultureInfo.InvariantCulture)),
        numbers => string.Join(' ', numbers)));

    public static string SubjectOf(string topic) => $"tombstones {topic}";

    /// <returns>Null unless the topic is compacted.</returns>
    public static long? RetentionOf(IReadOnlyList<ConfigEntry> settings) =>
        settings.FirstOrDefault(entry => entry.Name == "cleanup.policy")?.Value?.Contains("compact", StringComparison.Ordinal) == true
        && settings.FirstOrDefault(entry => entry.Name == "delete.retention.ms")?.Value is { } text
            ? long.Parse(text, CultureInfo.InvariantCulture)
            : null;

    /// <summary>Call before the partition is read.</summary>
    public async ValueTask FollowAsync(MirroredPartition partition, Offset end, CancellationToken ct)
    {
        if (partition.TombstoneRetentionMs is not { } retention) return;
        var (name, now) = (partition.Source.Partition, clock.GetUtcNow().ToUnixTimeMilliseconds());
        var (entry, next) = (Progress[name], positions.NextOf(name));
        if (next is not { } from || positions[entry] is not [var reachedAt, var goalAt, var goal])
        {
            if (next is null || positions[entry] is null) positions[entry] = [now, now, end.Value];
            return;
        }

        if (from.Value >= goal) reachedAt = goalAt;
        if (now - reachedAt > Math.Max(retention, RenewalMinMs))
        {
            if (await HasHolesAsync(partition.Source, from, end, ct))
            {
                positions.Alarm(SubjectOf(name.Topic),
                    $"{name} was not mirrored for longer than its delete.retention.ms, so the copy may keep keys that the source has "
                    + $"deleted: delete {partition.Target.Partition.Topic} here to have it copied again");
            }

            positions[entry] = [now, now, end.Value];
        }
        else if (from.Value >= goal && now - goalAt >= Math.Max(retention / Renewals, RenewalMinMs))
        {
            positions[entry] = [goalAt, now, end.Value];
        }
    }

    /// <summary>Whether any offset in the range has no record, as after compaction. Transaction markers and aborted records count as such
    /// holes too, because only committed records are read.</summary>
    private static async Task<bool> HasHolesAsync(PartitionBatches source, Offset from, Offset end, CancellationToken ct)
    {
        try
        {
            while (from < end && await source.ReadAsync(from, Partitions.SliceBytes, ct: ct) is var slice && slice.Next > from)
            {
                if (Partitions.RecordsOf(slice, source.Partition).Count() < slice.Next - from) return true;
                from = slice.Next;
            }

            return false;
        }
        catch (OffsetOutOfRangeException)
        {
            return true;
        }
    }
}
