using System.Globalization;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Messages.Connectors;

namespace ActorBroker.Client.Links;

/// <summary>Copies the committed offsets of the partitions that a cluster link copies. An offset in the target cluster ("here") moves back
/// only when the source's does.</summary>
/// <param name="status">The link's last status. Its entries <c>offsets TOPIC GROUP</c> hold the source's offsets as of the last copy,
/// which reveal a rewind that happened while the link was down.</param>
internal sealed class GroupSync(
    BrokerAdmin source, BrokerAdmin target, LinkOptions options, IReadOnlyDictionary<string, string>? status = null)
{
    private const int GroupsAtOnce = 8;

    private readonly Dictionary<string, Dictionary<TopicPartition, long>> _seen = Parse(status ?? new Dictionary<string, string>());

    public IEnumerable<KeyValuePair<string, string>> Entries => _seen.SelectMany(
        seen => seen.Value.GroupBy(each => each.Key.Topic),
        (seen, topic) => LinkEntries.GroupOffsets[$"{topic.Key} {seen.Key}"].With(
            string.Join(',', topic.Select(each => $"{each.Key.Partition}:{each.Value}"))));

    /// <param name="ends">How far each partition is copied. No offset is committed beyond that.</param>
    /// <returns>The groups that were not copied, and why.</returns>
    public async Task<Dictionary<string, BrokerException>> SyncAsync(IReadOnlyDictionary<TopicPartition, long> ends, CancellationToken ct)
    {
        Dictionary<string, BrokerException> failures = [];
        if (ends.Count == 0)
        {
            return failures;
        }

        var listed = await ListAsync(ct);
        foreach (var groups in listed.Chunk(GroupsAtOnce))
        {
            foreach (var (group, syncing) in groups.Select(group => (group, SyncAsync(group, SeenOf(group), ends, ct))).ToList())
            {
                try
                {
                    await syncing;
                }
                catch (BrokerException failure)
                {
                    failures[group] = failure;
                }
            }
        }

        // A group that the source has deleted may return with lower offsets, so it is remembered while it exists here.
        if (_seen.Keys.Except(listed).ToList() is [_, ..] gone && await target.ListGroupsAsync(ct: ct).OrNullAsync() is { } here)
        {
            gone.Except(here.Select(group => group.GroupId)).ToList().ForEach(group => _seen.Remove(group));
        }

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

    private static Dictionary<string, Dictionary<TopicPartition, long>> Parse(IReadOnlyDictionary<string, string> status)
    {
        Dictionary<string, Dictionary<TopicPartition, long>> seen = [];
        foreach (var (key, value) in new StateView(status).EntriesOf(LinkEntries.GroupOffsets))
        {
            foreach (var pair in value!.Split(','))
            {
                if (key.Split(' ', 2) is [var topic, var group] && pair.Split(':') is [var left, var right]
                    && int.TryParse(left, CultureInfo.InvariantCulture, out var partition)
                    && long.TryParse(right, CultureInfo.InvariantCulture, out var offset))
                {
                    seen.TryAdd(group, []);
                    seen[group][new(topic, partition)] = offset;
                }
            }
        }

        return seen;
    }

    private Dictionary<TopicPartition, long> SeenOf(string group) => _seen.GetValueOrDefault(group) ?? (_seen[group] = []);

    /// <param name="seen">Updated for a partition only once its offset is copied.</param>
    private async Task SyncAsync(
        string group, Dictionary<TopicPartition, long> seen, IReadOnlyDictionary<TopicPartition, long> ends, CancellationToken ct)
    {
        var there = (await source.GroupOffsetsAsync(group, ct: ct)).Where(each => ends.ContainsKey(each.Key)).ToList();
        if (there.Count == 0)
        {
            return;
        }

        var here = await target.GroupOffsetsAsync(group, ct: ct);
        Dictionary<TopicPartition, CommittedOffset> changes = [];
        string? ahead = null;
        foreach (var (partition, committed) in there)
        {
            var wanted = committed.Offset.Value <= ends[partition]
                ? committed with { Epoch = LeaderEpoch.None }
                : CommittedOffset.InCopy(new Offset(ends[partition]), committed.Metadata);
            var isRewound = committed.Offset.Value < seen.GetValueOrDefault(partition);
            if (isRewound || !here.TryGetValue(partition, out var current) || current.Offset < wanted.Offset)
            {
                changes[partition] = wanted;
            }
            else if (current.Offset > committed.Offset)
            {
                ahead ??= $"it is at offset {current.Offset} of {partition} here, and at {committed.Offset} at the source";
            }
        }

        if (changes.Count > 0)
        {
            await target.AlterGroupOffsetsAsync(group, changes, ct: ct);
        }

        there.ForEach(each => seen[each.Key] = each.Value.Offset.Value);
        if (ahead is not null && (await target.DescribeGroupAsync(group, ct: ct)).Members.Length == 0)
        {
            throw new LinkException($"{ahead}: unless its consumers have run here, use `actorbroker groups reset-offsets`");
        }
    }
}
