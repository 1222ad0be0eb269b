using ActorBroker.Messages.Delivery;

namespace ActorBroker.Client.DeadLetters;

/// <summary>Finds the topics to which a share group's dead letters return when the caller names none.</summary>
/// <remarks>Any writer of the dead-letter topic can forge an origin. So a dead letter returns only to a topic that its group
/// reads, and only from that group's own dead-letter topic.</remarks>
internal sealed class ShareReplayTargets(BrokerAdmin admin, string letters)
{
    private const int GroupsAtOnce = 16;

    private readonly Dictionary<(string Group, string Topic), TopicDescription> _targets = [];
    private ILookup<string, string>? _readers;

    /// <summary>Whether the topic takes the dead letters of share groups, judged by its first record. An empty one has none to misdirect.
    /// </summary>
    public static async Task<bool> AppliesToAsync(BrokerAdmin admin, string letters, CancellationToken ct) =>
        !DeadLetterAdmin.IsDeadLetterTopic(letters)
        && await admin.ReadDeadLettersAsync(letters, new DeadLetterFilter { WithReplayed = true }, ct).FirstOrDefaultAsync(ct)
            .ConfigureAwait(false) is null or { IsOfShareGroup: true };

    /// <summary>The dead-letter topic that a share group of this name has, or would have.</summary>
    public static async Task<string> TopicOfAsync(BrokerAdmin admin, string group, CancellationToken ct)
    {
        try
        {
            var settings = await admin.DescribeGroupConfigsAsync(group, ct: ct).ConfigureAwait(false);
            return settings.FirstOrDefault(each => each.Name == ShareSettingNames.DeadLetterTopic)?.Value is { Length: > 0 } topic
                ? topic
                : ShareDeadLetterTopics.NameOf(group);
        }
        catch (BrokerException refused) when (refused is not BrokerTimeoutException && !refused.IsRetriable)
        {
            // The caller may not read the group's settings, or the broker has none for groups.
            return ShareDeadLetterTopics.NameOf(group);
        }
    }

    /// <exception cref="BrokerException">The origin is not the group's, or other groups would receive the record a second time.</exception>
    public async Task<TopicDescription> TargetOfAsync(DeadLetter letter, CancellationToken ct)
    {
        if (letter is not { IsOfShareGroup: true, Group: { } group, Source.Topic: var topic })
        {
            throw Refusal($"Dead letter {letter.Id} of {letters} is not a share group's: name a target topic.");
        }

        if (_targets.TryGetValue((group, topic), out var known))
        {
            return known;
        }

        _readers ??= await FindReadersAsync(ct).ConfigureAwait(false);
        if (!_readers[topic].Contains(group) || await TopicOfAsync(admin, group, ct).ConfigureAwait(false) != letters)
        {
            throw Refusal($"Dead letter {letter.Id} came from {topic}, but no share group {group} is known to read that topic and to write "
                + $"to {letters}: name a target topic.");
        }

        return _readers[topic].FirstOrDefault(reader => reader != group) is { } other
            ? throw Refusal($"Group {other} reads {topic} too, and would receive the replayed records a second time. "
                + $"If that does no harm, name {topic} as the target topic.")
            : _targets[(group, topic)] = await DeadLetterAdmin.DescribeAsync(admin, topic, ct).ConfigureAwait(false);
    }

    private static BrokerException Refusal(string message) => new(SessionError.InvalidRequest, message);

    /// <summary>The groups that the caller may see, by the topics in which they have offsets.</summary>
    private async Task<ILookup<string, string>> FindReadersAsync(CancellationToken ct)
    {
        List<(string Topic, string Group)> readers = [];
        foreach (var some in (await admin.ListGroupsAsync(ct: ct).ConfigureAwait(false)).Chunk(GroupsAtOnce))
        {
            readers.AddRange((await Task.WhenAll(some.Select(TopicsOfAsync)).ConfigureAwait(false)).SelectMany(each => each));
        }

        return readers.ToLookup(each => each.Topic, each => each.Group);

        async Task<IEnumerable<(string, string)>> TopicsOfAsync(GroupSummary group)
        {
            try
            {
                var partitions = group.ProtocolType == ShareGroupAdmin.ProtocolType
                    ? (await admin.ShareGroupOffsetsAsync(group.GroupId, ct: ct).ConfigureAwait(false)).Keys
                    : (await admin.GroupOffsetsAsync(group.GroupId, ct: ct).ConfigureAwait(false)).Keys;
                return partitions.Select(partition => (partition.Topic, group.GroupId)).Distinct();
            }
            catch (BrokerException hidden) when (hidden.Error is SessionError.NotAllowed or SessionError.GroupNotFound)
            {
                return [];
            }
        }
    }
}
