using System.Collections.Immutable;
using ActorBroker.Client.Cluster;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Client.Consuming;

/// <summary>Resolves a <see cref="Start"/> to an offset, with OffsetFetch and then ListOffsets.</summary>
internal sealed class StartOffsetResolver(ClusterAccess cluster, BrokerAdmin admin, ConsumerSettings settings, ReadTopics topics)
{
    /// <summary>Returns a result for each partition, in any order.</summary>
    /// <exception cref="BrokerException">A lookup failed.</exception>
    public async Task<ImmutableArray<FoundStart>> Find(
        IReadOnlyCollection<(TopicPartition Partition, Start Start)> wanted, CancellationToken ct)
    {
        // The IDs come first. If a topic is recreated meanwhile, its offsets then get the old ID, with which no fetch succeeds.
        string[] names = [.. wanted.Where(one => one.Start.Kind != StartKind.At).Select(one => one.Partition.Topic).Distinct()];
        var view = names.Length == 0
            ? ClusterView.Empty
            : await cluster.RefreshAsync(names, createMissing: false, newerThan: -1, ct).ConfigureAwait(false);
        var found = ImmutableArray.CreateBuilder<FoundStart>(wanted.Count);
        var open = new List<(TopicPartition Partition, Start Start)>();
        var committed = await Committed(
            [.. wanted.Where(one => one.Start.Kind == StartKind.Committed).Select(one => one.Partition)], ct).ConfigureAwait(false);
        foreach (var (partition, start) in wanted)
        {
            if (start.Kind == StartKind.At)
            {
                found.Add(new FoundStart(partition, new Offset(start.Value), Offset.None, null));
            }
            else if (start.Kind != StartKind.Committed)
            {
                open.Add((partition, start));
            }
            else if (committed.TryGetValue(partition, out var commit))
            {
                found.Add(new FoundStart(partition, commit.Offset, commit.Offset, null) { Metadata = commit.Metadata });
            }
            else if ((settings.FirstReset ?? settings.ResetOf(partition)) == OffsetReset.Error)
            {
                found.Add(new FoundStart(partition, Offset.None, Offset.None, NoCommittedOffset(partition)));
            }
            else
            {
                // "Latest" skips what was written before the consumer began, and a new partition has no such records.
                var isNew = topics.IsNew(partition, view.IdOf(partition.Topic));
                open.Add((partition, isNew ? Start.Earliest : AfterReset(settings.FirstReset ?? settings.ResetOf(partition))));
            }
        }

        foreach (var same in open.GroupBy(one => one.Start, one => one.Partition))
        {
            found.AddRange(await ListOffsets(same.Key, [.. same], ct).ConfigureAwait(false));
        }

        return [.. found.Select(one => one with { TopicId = view.IdOf(one.Partition.Topic) })];
    }

    public static Start AfterReset(OffsetReset reset) => reset == OffsetReset.Earliest ? Start.Earliest : Start.Latest;

    private OffsetOutOfRangeException NoCommittedOffset(TopicPartition partition) => new(
        settings.HasGroup
            ? $"Group {settings.GroupId} has no committed offset in {partition}, and OffsetReset is Error."
            : $"{partition}: no group, so no committed offset.",
        partition);

    private async Task<IReadOnlyDictionary<TopicPartition, CommittedOffset>> Committed(
        ImmutableArray<TopicPartition> partitions, CancellationToken ct)
    {
        if (partitions.IsEmpty || !settings.HasGroup)
        {
            return ImmutableDictionary<TopicPartition, CommittedOffset>.Empty;
        }

        return await admin.GroupOffsetsAsync(settings.GroupId, partitions, isStable: true, null, ct).ConfigureAwait(false);
    }

    private async Task<IEnumerable<FoundStart>> ListOffsets(Start start, ImmutableArray<TopicPartition> partitions, CancellationToken ct)
    {
        var end = OffsetSpec.Latest with { IsolationLevel = settings.IsolationLevel };
        var spec = start.Kind switch
        {
            StartKind.Earliest => OffsetSpec.Earliest,
            StartKind.AtTimestamp => OffsetSpec.AtTimestamp(DateTimeOffset.FromUnixTimeMilliseconds(start.Value)),
            _ => end,
        };
        var responses = await admin.OffsetsAsync(partitions, spec, ct: ct).ConfigureAwait(false);
        TopicPartition[] pastEnd = [.. partitions.Where(partition => responses[partition].Offset == Offset.None)];
        var ends = pastEnd.Length == 0 ? responses : await admin.OffsetsAsync(pastEnd, end, ct: ct).ConfigureAwait(false);
        return partitions.Select(partition => new FoundStart(
            partition, responses[partition].Offset == Offset.None ? ends[partition].Offset : responses[partition].Offset, Offset.None,
            null));
    }
}

/// <param name="Committed">The committed offset; <see cref="Offset.None"/> if there is none or it was not requested.</param>
/// <param name="Error">A permanent failure to find the offset.</param>
internal sealed record FoundStart(TopicPartition Partition, Offset Position, Offset Committed, BrokerException? Error)
{
    /// <summary>The metadata stored with <see cref="Committed"/>.</summary>
    public string Metadata { get; init; } = "";

    /// <summary>The topic in which the offset was looked up; empty if that is not known.</summary>
    public Guid TopicId { get; init; }
}
