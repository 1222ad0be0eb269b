using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Connect.Mirror;

/// <summary>Moves the committed offsets of mirrored groups to match the source, while the groups have no members in the target
/// cluster. An offset moves back only when the source's does.</summary>
internal sealed class GroupMirror(BrokerAdmin source, BrokerAdmin target, MirrorSettings settings, MirrorOffsets positions)
{
    /// <summary>By partition and group, its offset at the source as of the last pass. So a rewind is seen even if the mirror was
    /// down.</summary>
    private static readonly PlaceFamily<long?> SourceOffsets = new("group ", " ", StateFormat.Number);

    /// <summary>Groups whose target offset is already at their first unconsumed record. They need no translation until an offset
    /// changes.</summary>
    private HashSet<GroupOffsets> _finalTranslations = [];

    /// <summary>Whether a translation reached its scan limit in the last pass.</summary>
    public bool IsBehind { get; private set; }

    /// <summary>The first error of the last pass. An error blocks neither records nor other groups.</summary>
    public string? Error { get; private set; }

    public async Task SyncAsync(Dictionary<TopicPartition, MirroredPartition> mirrored, CancellationToken ct)
    {
        (IsBehind, Error) = (false, null);
        if (!settings.HasGroups || mirrored.Count == 0) return;
        await TryAsync(async () =>
        {
            List<GroupOffsets> candidates = [];
            foreach (var group in (await source.ListGroupsAsync(ct: ct)).Select(group => group.GroupId).Where(settings.WantsGroup))
            {
                await TryAsync(async () => candidates.AddRange(await ReadOffsetsAsync(group, mirrored, ct)));
            }

            _finalTranslations = [.. candidates.Where(_finalTranslations.Contains)];
            var updates = await TranslateAsync([.. candidates.Except(_finalTranslations)], mirrored, ct);
            var byGroup = updates.ToLookup(update => update.Group);
            foreach (var group in candidates.GroupBy(candidate => candidate.Group))
            {
                await TryAsync(async () =>
                {
                    if (byGroup.Contains(group.Key)) await CommitAsync(group.Key, byGroup[group.Key], ct);
                    foreach (var each in group) positions[SourceOffsets[(each.Partition, each.Group)]] = each.Source.Offset.Value;
                });
            }

            await ForgetExpiredAsync(candidates, ct);
        });
    }

    /// <summary>A group that the source has deleted may return with lower offsets. To detect that rewind, the group's stored source offsets
    /// are removed only once it no longer exists in the target cluster either.</summary>
    private async Task ForgetExpiredAsync(List<GroupOffsets> current, CancellationToken ct)
    {
        var groups = current.Select(each => each.Group).ToHashSet();
        var others = positions.KeysOf(SourceOffsets).FindAll(key => !groups.Contains(key.Name));
        if (others.Count == 0) return;
        groups.UnionWith((await target.ListGroupsAsync(ct: ct)).Select(group => group.GroupId));
        foreach (var key in others.Where(key => !groups.Contains(key.Name))) positions.Remove(SourceOffsets[key]);
    }

    private bool IsRewound(GroupOffsets offsets) =>
        offsets.Source.Offset.Value < positions[SourceOffsets[(offsets.Partition, offsets.Group)]];

    private async Task<IEnumerable<GroupOffsets>> ReadOffsetsAsync(
        string group, Dictionary<TopicPartition, MirroredPartition> mirrored, CancellationToken ct)
    {
        var originals = (await source.GroupOffsetsAsync(group, ct: ct)).Where(each => mirrored.ContainsKey(each.Key)).ToList();
        if (originals.Count == 0 || (await target.DescribeGroupAsync(group, ct: ct)).Members.Length > 0) return [];
        var targetOffsets = await target.GroupOffsetsAsync(group, ct: ct);
        return originals.Select(
            each => new GroupOffsets(
                group, each.Key, each.Value, targetOffsets.GetValueOrDefault(mirrored[each.Key].Target.Partition)?.Offset ?? Offset.None));
    }

    private async Task<List<OffsetUpdate>> TranslateAsync(
        GroupOffsets[] candidates, Dictionary<TopicPartition, MirroredPartition> mirrored, CancellationToken ct)
    {
        List<OffsetUpdate> updates = [];
        if (candidates.Length == 0) return updates;
        TopicPartition[] copies = [.. candidates.Select(groupOffsets => mirrored[groupOffsets.Partition].Target.Partition)];
        var starts = await target.OffsetsAsync(copies, OffsetSpec.Earliest, ct: ct);
        var ends = await target.OffsetsAsync(copies, OffsetSpec.CommittedEnd, ct: ct);
        foreach (var readers in candidates.GroupBy(groupOffsets => mirrored[groupOffsets.Partition]))
        {
            var copy = readers.Key.Target.Partition;
            var translator = new OffsetTranslator(readers.Key, ends[copy].Offset);
            foreach (var groupOffsets in readers.OrderBy(groupOffsets => groupOffsets.Target))
            {
                var isRewound = IsRewound(groupOffsets);
                var from = isRewound ? starts[copy].Offset : Offset.Max(groupOffsets.Target, starts[copy].Offset);
                var (translated, isFinal) = await translator.TranslateAsync(from, groupOffsets.Source.Offset, ct);
                IsBehind |= !isFinal;
                if (isFinal && translated < ends[copy].Offset) _finalTranslations.Add(groupOffsets with { Target = translated });
                if (translated > groupOffsets.Target || isRewound)
                {
                    updates.Add(
                        new(groupOffsets.Group, copy, groupOffsets.Target,
                            CommittedOffset.InCopy(translated, groupOffsets.Source.Metadata)));
                }
            }
        }

        return updates;
    }

    /// <summary>Keeps any offset that was committed during the translation. The coordinator rejects the commit if the group has gained
    /// members.</summary>
    private async Task CommitAsync(string group, IEnumerable<OffsetUpdate> updates, CancellationToken ct)
    {
        var targetOffsets = await target.GroupOffsetsAsync(group, ct: ct);
        var offsets = updates.Where(update => (targetOffsets.GetValueOrDefault(update.Copy)?.Offset ?? Offset.None) == update.From)
            .DistinctBy(update => update.Copy).ToDictionary(update => update.Copy, update => update.To);
        if (offsets.Count > 0) await target.AlterGroupOffsetsAsync(group, offsets, ct: ct);
    }

    private async Task TryAsync(Func<Task> step)
    {
        try
        {
            await step();
        }
        catch (BrokerException cause)
        {
            (IsBehind, Error) = (false, Error ?? "not all committed offsets of groups are mirrored (see the "
                + $"setting groups): {cause.Message}");
        }
    }

    /// <param name="Partition">The source partition.</param>
    private sealed record GroupOffsets(string Group, TopicPartition Partition, CommittedOffset Source, Offset Target);

    private sealed record OffsetUpdate(string Group, TopicPartition Copy, Offset From, CommittedOffset To);
}
