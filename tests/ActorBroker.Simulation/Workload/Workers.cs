using ActorBroker.Client;
using ActorBroker.Client.Wire;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;
using ActorBroker.Simulation.World;
using ActorBroker.Topics;

namespace ActorBroker.Simulation.Workload;

/// <summary>Members of a KIP-848 group join, leave, crash, or stall until their partitions are reassigned, and commit increasing offsets.
/// No partition may have two owners, and no committed offset may decrease.</summary>
/// <remarks>They read no records. They subscribe to the offsets topic only because it has the most partitions.</remarks>
internal sealed class Workers(VirtualWorld world, BrokerClient client, NodeRequests calls, int partitions)
{
    /// <summary>Node settings under which a crashed member is detected within a run.</summary>
    public const string Settings = "broker.groups.consumer { heartbeat-interval-max = 1s, session-timeout = 4s }";

    private const string Group = "workers";
    private const string Topic = TopicNames.ConsumerOffsets;
    private const int ConcurrentMembers = 3;
    private const int PositionsPerCommitMax = 10;
    private const int CommitsOneIn = 3;
    private const int SleepsOneIn = 50;
    private const int DiesOneIn = 4;

    /// <summary>Longer than <see cref="NodeRequests.TimeLimit"/>, so a member that gets a response is still in the group.</summary>
    private static readonly TimeSpan SessionTimeout = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan RebalanceTimeout = TimeSpan.FromMinutes(5);    // no revocation takes this long
    private static readonly TimeSpan MemberLifetimeMax = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan SearchPause = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan PauseMax = TimeSpan.FromMilliseconds(500);

    private readonly List<Member> _members = [];
    private readonly Dictionary<(int Partition, int Epoch), Member> _owners = [];
    private readonly long[] _committed = new long[partitions];
    private readonly long[] _highestRequested = new long[partitions];    // the highest offset that any member tried to commit
    private readonly List<string> _problems = [];
    private bool _isFinished;
    private Guid _topicId;

    public async Task ChurnMembersAsync() => await Task.WhenAll(Enumerable.Range(0, ConcurrentMembers).Select(async place =>
    {
        for (var incarnation = 0; !_isFinished; incarnation++)
        {
            var member = new Member($"{Group}-{place}-{incarnation}");
            _members.Add(member);
            await RunMemberAsync(member);
        }
    }));

    /// <summary>Waits until each partition has an owner, and returns the violations.</summary>
    public async Task<IReadOnlyList<string>> ProblemsAsync()
    {
        while (!Enumerable.Range(0, partitions)
            .All(partition => _members.Exists(member => member.Owned.ContainsKey(partition) && IsAlive(member))))
        {
            await world.Pause(PauseMax);
        }

        _isFinished = true;
        var committed = _committed.ToArray();    // some members are still committing
        var positions = await client.Admin.GroupOffsetsAsync(Group);
        for (var partition = 0; partition < partitions; partition++)
        {
            Check(partition, positions.GetValueOrDefault(new TopicPartition(Topic, partition))?.Offset.Value ?? 0, committed[partition]);
        }

        return _problems;
    }

    private async Task RunMemberAsync(Member member)
    {
        var dies = world.Random.Next(DiesOneIn) == 0;    // without leaving the group
        for (var end = world.Now + world.UpTo(MemberLifetimeMax); !member.HasLeft; await world.Pause(SearchPause))
        {
            using var connection = await calls.TryConnectAsync(calls.AnyNode());
            while (connection is not null && !member.HasLeft && await WorkAsync(connection, member))
            {
                await world.Pause(world.Random.Next(SleepsOneIn) == 0 ? world.UpTo(2 * SessionTimeout) : member.Interval);
                if (world.Now > end && dies)
                {
                    return;
                }

                if (world.Now > end)
                {
                    member.Leave();
                }
            }
        }
    }

    /// <returns>False if the member must stop using this node.</returns>
    private async Task<bool> WorkAsync(KafkaConnection connection, Member member)
    {
        if (connection.Ended.IsCompleted)
        {
            return false;
        }

        // A member that stalled for too long does not know yet that it was removed.
        var isCoordinatorReached = member.Owned.ContainsValue(null) ? await FetchOffsetsAsync(connection, member)
            : member.Owned.Count == 0 || (IsAlive(member) && world.Random.Next(CommitsOneIn) > 0) || await CommitAsync(connection, member);
        if (!isCoordinatorReached || !await HeartbeatAsync(connection, member))
        {
            return false;
        }

        if (member.Owned.Keys.Except(member.Assigned).ToArray() is not { Length: > 0 } revoked)
        {
            return true;
        }

        await world.Pause(world.UpTo(PauseMax));
        Array.ForEach(revoked, partition => member.Owned.Remove(partition));
        return await HeartbeatAsync(connection, member);
    }

    private async Task<bool> HeartbeatAsync(KafkaConnection connection, Member member)
    {
        var sentAt = world.Now;
        var response = await calls.TryAskAsync<ConsumerGroupHeartbeatResponse>(connection, new ConsumerGroupHeartbeatRequest
        {
            GroupId = Group,
            MemberId = member.Id,
            MemberEpoch = member.Epoch,
            TopicPartitions = member.Owned.Count == 0 ? [] : [new() { TopicId = _topicId, Partitions = [.. member.Owned.Keys] }],
            RebalanceTimeoutMs = member.IsAcknowledged ? -1 : (int)RebalanceTimeout.TotalMilliseconds,
            SubscribedTopicNames = member.IsAcknowledged ? null : [Topic],
        });
        member.IsAcknowledged = response is { ErrorCode: 0 };
        switch ((ErrorCode?)response?.ErrorCode)
        {
            case ErrorCode.None:
                break;
            case null:
                // This request could arrive after the member's next one and undo it, so the member sends nothing more.
                member.Leave();
                return false;
            case ErrorCode.NotCoordinator or ErrorCode.CoordinatorNotAvailable or ErrorCode.CoordinatorLoadInProgress
                or ErrorCode.KafkaStorageError:
                return false;
            default:
                world.AddTrace(member.Id, $"has to join: {(ErrorCode)response.ErrorCode}");
                if ((ErrorCode)response.ErrorCode == ErrorCode.GroupIdNotFound)
                {
                    ForgetOwnersOfExpiredGroup();
                }

                member.HasLeft = member.IsLeaving;
                member.Epoch = 0;
                member.Owned.Clear();
                return true;
        }

        if (member.Epoch == 0 && response.MemberEpoch == 1)
        {
            ForgetOwnersOfExpiredGroup();
        }

        member.HasLeft = member.IsLeaving;
        (member.Epoch, member.AcknowledgedAt, member.Interval) =
            (response.MemberEpoch, sentAt, TimeSpan.FromMilliseconds(response.HeartbeatIntervalMs));
        if (response.Assignment is { } assignment)
        {
            _topicId = assignment.TopicPartitions is [var only] ? only.TopicId : _topicId;
            member.Assigned = [.. assignment.TopicPartitions.SelectMany(each => each.Partitions)];
        }

        foreach (var partition in member.Assigned)
        {
            Own(member, partition);
        }

        return true;
    }

    /// <summary>An empty group without committed offsets expires, and the next one starts its epochs again.</summary>
    private void ForgetOwnersOfExpiredGroup()
    {
        if (Array.TrueForAll(_committed, offset => offset == 0))
        {
            _owners.Clear();
        }
    }

    /// <summary>The previous owner must have revoked the partition, or its session must have expired.</summary>
    private void Own(Member member, int partition)
    {
        if (member.Owned.TryAdd(partition, null))
        {
            world.AddTrace(member.Id, $"has partition {partition} in epoch {member.Epoch}");
        }

        _problems.AddRange(_members.Where(other => other != member && other.Owned.ContainsKey(partition) && IsAlive(other))
            .Select(
                other =>
                    $"partition {partition} belongs to {member.Id} in epoch {member.Epoch}, and still to {other.Id} in epoch "
                        + $"{other.Epoch}"));
        if (!_owners.TryAdd((partition, member.Epoch), member) && _owners[(partition, member.Epoch)] is var owner && owner != member)
        {
            _problems.Add($"partition {partition} belongs to {member.Id} and to {owner.Id} in epoch {member.Epoch}");
        }
    }

    private bool IsAlive(Member member) => member.AcknowledgedAt + SessionTimeout > world.Now;

    private async Task<bool> FetchOffsetsAsync(KafkaConnection connection, Member member)
    {
        var response = await calls.TryAskAsync<OffsetFetchResponse>(
            connection,
            new OffsetFetchRequest { GroupId = Group, Topics = [new() { Name = Topic, PartitionIndexes = [.. member.Owned.Keys] }] });
        foreach (var partition in response is { ErrorCode: 0 } ? response.Topics.SelectMany(each => each.Partitions) : [])
        {
            var position = Math.Max(partition.CommittedOffset, 0);    // −1: no committed offset
            Check(partition.PartitionIndex, position, _committed[partition.PartitionIndex]);
            member.Owned[partition.PartitionIndex] = position;
        }

        return response is { ErrorCode: 0 };
    }

    private async Task<bool> CommitAsync(KafkaConnection connection, Member member)
    {
        var positions = member.Owned.ToDictionary(
            each => each.Key, each => each.Value!.Value + world.Random.Next(1, PositionsPerCommitMax));
        foreach (var (partition, position) in positions)
        {
            _highestRequested[partition] = Math.Max(_highestRequested[partition], position);
        }

        var response = await calls.TryAskAsync<OffsetCommitResponse>(connection, new OffsetCommitRequest
        {
            GroupId = Group,
            MemberId = member.Id,
            GenerationIdOrMemberEpoch = member.Epoch,
            Topics =
            [
                new()
                {
                    Name = Topic,
                    Partitions =
                        [.. positions.Select(
                            each => new OffsetCommitRequest.OffsetCommitRequestPartition
                            {
                                PartitionIndex = each.Key,
                                CommittedOffset = each.Value,
                            })],
                },
            ],
        });
        foreach (var partition in (response?.Topics ?? []).SelectMany(each => each.Partitions).Where(each => each.ErrorCode == 0)
            .Select(each => each.PartitionIndex))
        {
            Check(partition, positions[partition], _committed[partition]);
            member.Owned[partition] = _committed[partition] = positions[partition];
        }

        if (response is null)
        {
            member.Leave();    // as after a heartbeat without a response
        }

        return response is not null;
    }

    /// <param name="position">The group's current committed offset.</param>
    /// <param name="committed">An offset whose commit was acknowledged earlier.</param>
    private void Check(int partition, long position, long committed)
    {
        if (position < committed || position > _highestRequested[partition])
        {
            _problems.Add(
                $"the workers' position in partition {partition} is {position}, after {committed} was committed, and none has requested "
                    + $"more than {_highestRequested[partition]}");
        }
    }

    private sealed class Member(string id)
    {
        private const int Left = -1;

        public string Id { get; } = id;

        public int Epoch { get; set; }

        /// <summary>Whether the last request got a response. If not, the next one repeats all fields.</summary>
        public bool IsAcknowledged { get; set; }

        /// <summary>When the last request that got a response was sent.</summary>
        public TimeSpan AcknowledgedAt { get; set; }

        public TimeSpan Interval { get; set; }

        public List<int> Assigned { get; set; } = [];

        /// <summary>The partitions that it has not revoked, with their offsets; null until fetched.</summary>
        public Dictionary<int, long?> Owned { get; } = [];

        public bool IsLeaving => Epoch == Left;

        public bool HasLeft { get; set; }

        /// <summary>Drops all partitions. The coordinator does not know yet.</summary>
        public void Leave()
        {
            Epoch = Left;
            Assigned.Clear();
            Owned.Clear();
        }
    }
}
