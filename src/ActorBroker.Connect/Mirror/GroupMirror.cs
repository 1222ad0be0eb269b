using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Connect.Mirror;

/// <summary>Moves groups forward here as they move at the source, while they have no members here.</summary>
internal sealed class GroupMirror(BrokerAdmin there, BrokerAdmin here, MirrorSettings settings)
{
    /// <summary>Those that stand before a record that they have not read: there is nothing to look up until they move.</summary>
    private HashSet<Standing> _settled = [];

    /// <summary>Some group had too far to go for one turn.</summary>
    public bool IsBehind { get; private set; }

    /// <summary>What has failed in the last turn. Records, and other groups, do not wait for it.</summary>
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
        var (starts, ends) = (await here.OffsetsAsync(copies, OffsetSpec.Earliest, ct: ct), await here.OffsetsAsync(copies, Partitions.CommittedEnd, ct: ct));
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

    /// <summary>The walk has taken time: what somebody has committed meanwhile stays. A group that has got members is refused by its coordinator.</summary>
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

    /// <param name="Partition">At the source.</param>
    private sealed record Standing(string Group, TopicPartition Partition, CommittedOffset There, Offset Here);

    private sealed record Move(string Group, TopicPartition Copy, Offset From, CommittedOffset To);
}
