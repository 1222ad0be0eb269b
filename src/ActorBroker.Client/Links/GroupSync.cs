using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Client.Links;

/// <summary>Copies the committed offsets of linked partitions. An offset here moves back only when the source's does.</summary>
internal sealed class GroupSync(BrokerAdmin source, BrokerAdmin target, LinkOptions options)
{
    private const int GroupsAtOnce = 8;

    private Dictionary<string, IReadOnlyDictionary<TopicPartition, CommittedOffset>?> _seen = [];

    /// <param name="ends">How far each partition is copied. No offset is committed beyond that.</param>
    /// <returns>The groups that were not copied, and why.</returns>
    public async Task<Dictionary<string, BrokerException>> SyncAsync(IReadOnlyDictionary<TopicPartition, long> ends, CancellationToken ct)
    {
        Dictionary<string, IReadOnlyDictionary<TopicPartition, CommittedOffset>?> seen = [];
        Dictionary<string, BrokerException> failures = [];
        foreach (var groups in (ends.Count == 0 ? [] : await ListAsync(ct)).Chunk(GroupsAtOnce))
        {
            foreach (var (group, syncing) in groups.Select(group => (group, SyncAsync(group, ends, ct))).ToList())
            {
                try
                {
                    seen[group] = await syncing;
                }
                catch (BrokerException failure)
                {
                    (seen[group], failures[group]) = (_seen.GetValueOrDefault(group), failure);
                }
            }
        }

        _seen = seen;
        return failures;
    }

    public async Task<string[]> ListAsync(CancellationToken ct)
    {
        try
        {
            var groups = !options.Groups.Any(LinkOptions.IsPattern) ? options.Groups.Distinct()
                : (await source.ListGroupsAsync(ct: ct)).Where(group => group.ProtocolType != "share").Select(group => group.GroupId)
                    .Where(group => LinkOptions.Matches(options.Groups, group));
            return [.. groups.Where(group => !InternalNames.HasPrefix(group))];
        }
        catch (BrokerException missing) when (missing.Error == SessionError.UnsupportedVersion)
        {
            throw new LinkException("the source does not serve ListGroups: give `migrate start` --set groups=NAME,NAME or groups=off");
        }
    }

    private async Task<IReadOnlyDictionary<TopicPartition, CommittedOffset>> SyncAsync(
        string group, IReadOnlyDictionary<TopicPartition, long> ends, CancellationToken ct)
    {
        var there = await source.GroupOffsetsAsync(group, ct: ct);
        if (!there.Keys.Any(ends.ContainsKey))
        {
            return there;
        }

        var here = await target.GroupOffsetsAsync(group, ct: ct);
        Dictionary<TopicPartition, CommittedOffset> changes = [];
        foreach (var (partition, committed) in there.Where(each => ends.ContainsKey(each.Key)))
        {
            var wanted = committed.Offset.Value <= ends[partition]
                ? committed with { Epoch = LeaderEpoch.None }
                : CommittedOffset.InCopy(new Offset(ends[partition]), committed.Metadata);
            var isRewound = committed.Offset < _seen.GetValueOrDefault(group)?.GetValueOrDefault(partition)?.Offset;
            if (isRewound || !here.TryGetValue(partition, out var current) || current.Offset < wanted.Offset)
            {
                changes[partition] = wanted;
            }
        }

        if (changes.Count > 0)
        {
            await target.AlterGroupOffsetsAsync(group, changes, ct: ct);
        }

        return there;
    }
}
