using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Groups.Consumers;
using ActorBroker.Messages;

namespace ActorBroker.Groups.Sharing;

internal sealed class ShareMember(ShareProfile profile)
{
    public ShareProfile Profile { get; set; } = profile;

    /// <summary>Null after a coordinator change, until the next heartbeat.</summary>
    public int? Epoch { get; set; }

    public int PreviousEpoch { get; set; }

    public PartitionSet Assigned { get; set; } = PartitionSet.Empty;

    public long LastHeartbeatAt { get; set; }

    public MemberName Name => new(Profile.Id, null, Profile.ClientId, Profile.Host);
}

/// <summary>A share group's members, assignment and offsets (KIP-932), without I/O. Times are monotonic milliseconds.</summary>
/// <remarks>Assignments are not stored: they are not exclusive, so a new coordinator can compute its own.</remarks>
internal sealed class ShareGroup
{
    public const string Type = "share";

    /// <summary>Once <c>TopicStarts</c> has this many entries, it gets no more for subscribed topics that do not exist.</summary>
    private const int TopicStartsMax = 10_000;

    private readonly ShareSettings _settings;
    private ImmutableDictionary<GroupPartition, StoredShare> _offsets = ImmutableDictionary<GroupPartition, StoredShare>.Empty;
    private ImmutableDictionary<string, TopicStart> _starts = ImmutableDictionary<string, TopicStart>.Empty;
    private AssignableTopic[] _topics = [];
    private long _imageVersion = -1;
    private long? _assignedAt;

    public ShareGroup(string id, GroupSettings settings)
    {
        (Id, _settings) = (id, settings.Shares);
        History = settings.Events is { } events ? new GroupHistory(id, events, () => Epoch) : null;
    }

    public string Id { get; }

    public GroupHistory? History { get; }

    public int Epoch { get; set; }

    public int AssignmentEpoch { get; private set; }

    public Dictionary<string, ShareMember> Members { get; } = [];

    /// <summary>Members whose record has to be written or deleted.</summary>
    public HashSet<string> Unsaved { get; } = [];

    /// <summary>May be read from any thread.</summary>
    public ImmutableDictionary<GroupPartition, StoredShare> Offsets
    {
        get => Volatile.Read(ref _offsets);
        set => Volatile.Write(ref _offsets, value);
    }

    /// <summary>Where each topic ended when the group began to read it. Keyed by topic name, so that an entry survives the topic's
    /// re-creation. May be read from any thread.</summary>
    public ImmutableDictionary<string, TopicStart> TopicStarts
    {
        get => Volatile.Read(ref _starts);
        set => Volatile.Write(ref _starts, value);
    }

    public string State => Members.Count == 0 ? nameof(GroupState.Empty) : nameof(GroupState.Stable);

    /// <summary>The stored state of each share-partition. A partition that was never fetched is included too, if its start offset already
    /// follows from <c>TopicStarts</c>.</summary>
    public ImmutableDictionary<GroupPartition, StoredShare> OffsetsIn(ClusterImage image)
    {
        var (offsets, startsAtEnd) = (Offsets, _settings.Of(Id, image).OffsetReset == "latest");
        foreach (var (name, groupStart) in TopicStarts)
        {
            var topic = image.Topic(name);
            for (var number = 0; number < topic?.Partitions.Length; number++)
            {
                var partition = new GroupPartition(topic.Id, number);
                if (offsets.GetValueOrDefault(partition) is not { State.Start: >= 0 }
                    && groupStart.StartMax(topic.Id, number) is { } start && (start == 0 || startsAtEnd))
                {
                    var derived = new StoredShare(0, Guid.Empty, StoredShare.Derived, image.Version, new ShareState(start, []));
                    offsets = offsets.SetItem(partition, derived);
                }
            }
        }

        return offsets;
    }

    public IReply Heartbeat(ShareHeartbeat beat, ShareSettings settings, ClusterImage image, long now)
    {
        var member = Members.GetValueOrDefault(beat.MemberId);
        if (member is null && (beat.Epoch != ShareHeartbeat.Join || Members.Count >= settings.MembersMax))
        {
            return new GroupRefused(beat.Id, beat.Epoch == ShareHeartbeat.Join ? GroupError.GroupFull : GroupError.UnknownMember);
        }

        if (beat.Epoch == ShareHeartbeat.Leave)
        {
            History?.AddMemberLeft(member!.Name, "left", []);
            Remove(beat.MemberId);
            return new ShareHeartbeatResponded(beat.Id, ShareHeartbeat.Leave, 0, null);
        }

        if (beat.Epoch != ShareHeartbeat.Join && member!.Epoch is { } epoch && beat.Epoch != epoch && beat.Epoch != member.PreviousEpoch)
        {
            return new GroupRefused(beat.Id, GroupError.FencedEpoch);
        }

        member = Update(member, beat);
        member.LastHeartbeatAt = now;
        FollowTopics(image);
        var config = settings.Of(Id, image);
        var interval = Math.Min(config.HeartbeatMs, config.SessionMs / 2);
        if (AssignmentEpoch != Epoch && _assignedAt + config.AssignmentMs - now is > 0 and var wait)
        {
            interval = (int)Math.Min(interval, Math.Max(100, wait));
        }
        else if (AssignmentEpoch != Epoch)
        {
            Assign(image, now);
        }

        var includesAssignment = member.Epoch != AssignmentEpoch || beat.Epoch != AssignmentEpoch || beat.Topics is not null;
        if (member.Epoch != AssignmentEpoch)
        {
            (member.PreviousEpoch, member.Epoch) = (beat.Epoch, AssignmentEpoch);
        }

        return new ShareHeartbeatResponded(beat.Id, AssignmentEpoch, interval, includesAssignment ? member.Assigned : null)
        {
            NewTopics = [.. member.Profile.Topics.Where(topic => IsNew(topic, image))],
        };
    }

    public void ExpireMembers(int sessionMs, long now)
    {
        foreach (var member in Members.Values.Where(member => now - member.LastHeartbeatAt >= sessionMs).ToArray())
        {
            History?.SessionExpired(member.Name, TimeSpan.FromMilliseconds(now - member.LastHeartbeatAt), []);
            Remove(member.Profile.Id);
        }
    }

    private bool IsNew(string topic, ClusterImage image) => TopicStarts.GetValueOrDefault(topic) is { } start
        ? !start.HasStarted
        : TopicStarts.Count < TopicStartsMax || image.Topic(topic) is not null;

    private ShareMember Update(ShareMember? member, ShareHeartbeat beat)
    {
        var before = member?.Profile;
        var topics = beat.Topics is { } given && before?.Topics.SequenceEqual(given) != true ? given : before!.Topics;
        var profile = new ShareProfile(beat.MemberId, beat.ClientId, beat.Host, beat.Rack ?? before?.Rack, topics);
        if (member is null)
        {
            Members[beat.MemberId] = member = new ShareMember(profile);
            History?.AddMemberJoined(member.Name);
            BumpEpoch();
        }
        else if (topics != before!.Topics)
        {
            History?.AddCause($"{member.Name} changed its subscription");
            BumpEpoch();
        }

        if (profile != before)
        {
            member.Profile = profile;
            Unsaved.Add(profile.Id);
        }

        return member;
    }

    private void Remove(string member)
    {
        Members.Remove(member);
        Unsaved.Add(member);
        BumpEpoch();
        if (Members.Count == 0)
        {
            _assignedAt = null;
            History?.ClearCauses();
        }
    }

    /// <summary>As in Kafka, epoch 1 is the empty group, so the first member gets epoch 2.</summary>
    private void BumpEpoch() => (Epoch, _imageVersion) = (Math.Max(Epoch, 1) + 1, -1);

    private void FollowTopics(ClusterImage image)
    {
        if (_imageVersion == image.Version)
        {
            return;
        }

        AssignableTopic[] topics =
        [
            .. Members.Values.SelectMany(member => member.Profile.Topics).Distinct().Order(StringComparer.Ordinal)
                .Select(image.Topic).OfType<TopicImage>()
                .Select(topic => new AssignableTopic(topic.Name, topic.Id, topic.Partitions.Length)),
        ];
        if (AssignmentEpoch == Epoch && !topics.SequenceEqual(_topics))
        {
            History?.AddCause("a subscribed topic was created, deleted or given more partitions");
            BumpEpoch();
        }

        (_topics, _imageVersion) = (topics, image.Version);
    }

    private void Assign(ClusterImage image, long now)
    {
        ShareMember[] members = [.. Members.Values];
        foreach (var (member, assigned) in members.Zip(SimpleAssignor.Assign(members, _topics)))
        {
            History?.Reassigned(member.Name, Named(member.Assigned), Named(assigned), History.Cause);
            member.Assigned = assigned;
        }

        History?.ClearCauses();
        (AssignmentEpoch, _assignedAt) = (Epoch, now);

        TopicPartition[] Named(PartitionSet partitions) =>
        [
            .. partitions.Where(each => image.Topic(each.TopicId) is not null)
                .Select(each => new TopicPartition(image.Topic(each.TopicId)!.Name, each.Number)),
        ];
    }
}
