using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Connect.Mirror;

/// <summary>Advances the committed offsets of mirrored groups to match the source, while the groups have no members in the target cluster.</summary>
internal sealed class GroupMirror(BrokerAdmin there, BrokerAdmin here, MirrorSettings settings)
{
    /// <summary>Groups whose target offset is already at their first unconsumed record. They need no translation until an offset changes.</summary>
    private HashSet<Standing> _settled = [];

    /// <summary>Whether a translation reached its scan limit in the last pass.</summary>
    public bool IsBehind { get; private set; }

    /// <summary>The first error of the last pass. An error blocks neither records nor other groups.</summary>
    public string? Trouble { get; private set; }

    public async Task AlignAsync(Dictionary<TopicPartition, MirroredPartition> mirrored, CancellationToken ct)
    {
        (IsBehind, Trouble) = (false, null);
        if (!settings.HasGroups || mirrored.Count == 0) return;
        await TryAsync(async () =>
        {
            List<Standing> standings = [];
            foreach (var group in (await there.ListGroupsAsync(ct: ct)).Select(group => group.GroupId).Where(settings.WantsGroup))
            {
                await TryAsync(async () => standings.AddRange(await StandingsAsync(group, mirrored, ct)));
            }

            _settled = [.. standings.Where(_settled.Contains)];
            var moves = await TranslateAsync([.. standings.Except(_settled)], mirrored, ct);
            foreach (var group in moves.GroupBy(move => move.Group)) await TryAsync(() => MoveAsync(group.Key, group, ct));
        });
    }

    private async Task<IEnumerable<Standing>> StandingsAsync(string group, Dictionary<TopicPartition, MirroredPartition> mirrored, CancellationToken ct)
    {
        var originals = (await there.GroupOffsetsAsync(group, ct: ct)).Where(each => mirrored.ContainsKey(each.Key)).ToList();
        if (originals.Count == 0 || (await here.DescribeGroupAsync(group, ct: ct)).Members.Length > 0) return [];
        var own = await here.GroupOffsetsAsync(group, ct: ct);
        return originals.Select(each => new Standing(group, each.Key, each.Value, own.GetValueOrDefault(mirrored[each.Key].Here.Partition)?.Offset ?? Offset.None));
    }

    private async Task<List<Move>> TranslateAsync(Standing[] standings, Dictionary<TopicPartition, MirroredPartition> mirrored, CancellationToken ct)
    {
        List<Move> moves = [];
        if (standings.Length == 0) return moves;
        TopicPartition[] copies = [.. standings.Select(standing => mirrored[standing.Partition].Here.Partition)];
        var starts = await here.OffsetsAsync(copies, OffsetSpec.Earliest, ct: ct);
        var ends = await here.OffsetsAsync(copies, Partitions.CommittedEnd, ct: ct);
        foreach (var readers in standings.GroupBy(standing => mirrored[standing.Partition]))
        {
            var copy = readers.Key.Here.Partition;
            var walk = new CopyWalk(readers.Key, ends[copy].Offset);
            foreach (var standing in readers.OrderBy(standing => standing.Here))
            {
                var (position, isThere) = await walk.WalkAsync(Offset.Max(standing.Here, starts[copy].Offset), standing.There.Offset, ct);
                IsBehind |= !isThere;
                if (isThere && position < ends[copy].Offset) _settled.Add(standing with { Here = position });
                if (position > standing.Here) moves.Add(new(standing.Group, copy, standing.Here, CommittedOffset.InCopy(position, standing.There.Metadata)));
            }
        }

        return moves;
    }

    /// <summary>Keeps any offset that was committed during the translation. The coordinator rejects the commit if the group has gained members.</summary>
    private async Task MoveAsync(string group, IEnumerable<Move> moves, CancellationToken ct)
    {
        var own = await here.GroupOffsetsAsync(group, ct: ct);
        var offsets = moves.Where(move => (own.GetValueOrDefault(move.Copy)?.Offset ?? Offset.None) == move.From).DistinctBy(move => move.Copy).ToDictionary(move => move.Copy, move => move.To);
        if (offsets.Count > 0) await here.AlterGroupOffsetsAsync(group, offsets, ct: ct);
    }

    private async Task TryAsync(Func<Task> step)
    {
        try
        {
            await step();
        }
        catch (BrokerException cause)
        {
            (IsBehind, Trouble) = (false, Trouble ?? "not all committed offsets of groups are mirrored (see the "
                + $"setting groups): {cause.Message}");
        }
    }

    /// <param name="Partition">The source partition.</param>
    private sealed record Standing(string Group, TopicPartition Partition, CommittedOffset There, Offset Here);

    private sealed record Move(string Group, TopicPartition Copy, Offset From, CommittedOffset To);
}
