using ActorBroker.Client;
using ActorBroker.Log;

namespace ActorBroker.Backup;

/// <summary>Restores the groups' committed offsets, translated for the restored topics.</summary>
internal sealed class RestoredOffsets(BrokerAdmin admin, IReadOnlyList<BackedUpGroup> chosen)
{
    /// <returns>The number of groups with committed offsets in the topics.</returns>
    /// <exception cref="BackupException">Some groups have active members. The offsets of the others are restored.</exception>
    public async Task<int> SetAsync(IReadOnlyList<RestoreTopic> topics, CancellationToken cancellationToken)
    {
        var groups = chosen
            .Select(group => (group.Name, group.IsShare, Positions: topics
                .Where(topic => group.Positions.ContainsKey(topic.Entry.Folder)).SelectMany(
                    topic => group.Positions[topic.Entry.Folder].Where(at => at.Key < topic.Parts.Count),
                    (topic, at) => (Part: topic.Parts[at.Key], Old: at.Value)).ToArray()))
            .Where(group => group.Positions.Length > 0).ToArray();
        var offsets = await TranslateAsync(
            groups.SelectMany(group => group.Positions).Select(each => (each.Part, each.Old.Offset)), cancellationToken);
        List<string> busy = [];
        foreach (var (name, isShare, committed) in groups)
        {
            try
            {
                var translated = committed.ToDictionary(
                    each => each.Part.Target.Batches.Partition,
                    each => CommittedOffset.InCopy(new Offset(offsets[(each.Part, each.Old.Offset)]), each.Old.Metadata));
                await (isShare
                    ? admin.AlterShareGroupOffsetsAsync(
                        name, translated.ToDictionary(each => each.Key, each => each.Value.Offset), ct: cancellationToken)
                    : admin.AlterGroupOffsetsAsync(name, translated, ct: cancellationToken));
            }
            catch (GroupException refused)
                when (refused.Error is SessionError.UnknownMember or SessionError.NonEmptyGroup or SessionError.RebalanceInProgress
                    or SessionError.IllegalGeneration)
            {
                busy.Add(name);
            }
        }

        return busy.Count == 0 ? groups.Length
            : throw new BackupException(
                $"all records are restored, but not the committed offsets of {string.Join(", ", busy)}: the "
                    + $"group{(busy.Count == 1 ? " has" : "s have")} members; stop them, and repeat the command, or leave them out with "
                    + "--groups");
    }

    /// <summary>Maps source offsets to offsets in the restored partitions.</summary>
    public static async Task<Dictionary<(PartitionRestore, long), long>> TranslateAsync(
        IEnumerable<(PartitionRestore Part, long Offset)> committed, CancellationToken cancellationToken)
    {
        var offsets = new Dictionary<(PartitionRestore, long), long>();
        foreach (var partition in committed.GroupBy(each => each.Part, each => each.Offset))
        {
            var part = partition.Key;
            if (part.SameOffsets is { } same)
            {
                foreach (var old in partition) offsets[(part, old)] = Math.Clamp(old, same.Start, same.End);
                continue;
            }

            await part.Target.ReadProgressAsync(cancellationToken);
            foreach (var (old, rank) in await OffsetRanks.OfAsync(part.Folder, part.Stored, partition, cancellationToken))
            {
                offsets[(part, old)] = await part.Target.OffsetOfAsync(rank, cancellationToken);
            }
        }

        return offsets;
    }
}
