using System.Collections.Immutable;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;

namespace ActorBroker.Client.Wire;

/// <summary>Translates the client's group messages to Kafka requests, and the responses back. All but FindCoordinator go to the
/// coordinator.</summary>
internal static class CoordinatorRequests
{
    private const string ProtocolType = "consumer";

    /// <summary>Finds a coordinator. The first such request also makes a cluster set up its group storage.</summary>
    /// <param name="key">A group ID or a transactional ID.</param>
    public static async Task<CoordinatorLookup> FindCoordinator(KafkaConnection broker, CoordinatorType type, string key)
    {
        var request = new FindCoordinatorRequest { Key = key, KeyType = (sbyte)type };
        var response = await broker.RequestAsync<FindCoordinatorResponse>(request).ConfigureAwait(false);
        return new CoordinatorLookup(new BrokerAddress(response.Host, response.Port), response.ErrorCode, response.ErrorMessage);
    }

    public static async Task<ISessionReply> Join(KafkaConnection broker, JoinGroup request)
    {
        var response = await broker.RequestAsync<JoinGroupResponse>(new JoinGroupRequest
        {
            GroupId = request.GroupId,
            MemberId = request.MemberId,
            GroupInstanceId = NullIfEmpty(request.InstanceId),
            ProtocolType = ProtocolType,
            SessionTimeoutMs = request.SessionTimeoutMs,
            RebalanceTimeoutMs = request.RebalanceTimeoutMs,
            Protocols = [.. request.Protocols.Select(
                protocol => new JoinGroupRequest.JoinGroupRequestProtocol { Name = protocol.Name, Metadata = protocol.Metadata })],
        }).ConfigureAwait(false);
        return new GroupJoined(
            response.ErrorCode.ToSessionError(),
            response.GenerationId,
            response.ProtocolName ?? "",
            response.Leader,
            response.MemberId,
            [.. response.Members.Select(member => new GroupJoinedMember(member.MemberId, member.GroupInstanceId ?? "", member.Metadata))]);
    }

    public static async Task<ISessionReply> Sync(KafkaConnection broker, SyncGroup request)
    {
        var response = await broker.RequestAsync<SyncGroupResponse>(new SyncGroupRequest
        {
            GroupId = request.GroupId,
            GenerationId = request.Generation,
            MemberId = request.MemberId,
            GroupInstanceId = NullIfEmpty(request.InstanceId),
            ProtocolType = ProtocolType,
            ProtocolName = NullIfEmpty(request.ProtocolName),
            Assignments =
                [.. request.Assignments.Select(
                    each => new SyncGroupRequest.SyncGroupRequestAssignment { MemberId = each.MemberId, Assignment = each.Assignment })],
        }).ConfigureAwait(false);
        return new GroupSynced(response.ErrorCode.ToSessionError(), response.ProtocolName ?? "", response.Assignment);
    }

    public static async Task<ISessionReply> Heartbeat(KafkaConnection broker, HeartbeatGroup request)
    {
        var response = await broker.RequestAsync<HeartbeatResponse>(new HeartbeatRequest
        {
            GroupId = request.GroupId,
            GenerationId = request.Generation,
            MemberId = request.MemberId,
            GroupInstanceId = NullIfEmpty(request.InstanceId),
        }).ConfigureAwait(false);
        return new GroupReply(response.ErrorCode.ToSessionError());
    }

    public static async Task<ISessionReply> Heartbeat(KafkaConnection broker, ConsumerHeartbeat request)
    {
        var response = await broker.RequestAsync<ConsumerGroupHeartbeatResponse>(
            new ConsumerGroupHeartbeatRequest
            {
                GroupId = request.GroupId,
                MemberId = request.MemberId,
                MemberEpoch = request.Epoch,
                InstanceId = NullIfEmpty(request.InstanceId),
                RebalanceTimeoutMs = request.RebalanceTimeoutMs,
                SubscribedTopicNames = [.. request.Topics],
                ServerAssignor = request.Assignor,
                TopicPartitions =
                [
                    .. request.Owned.GroupBy(each => each.TopicId, each => each.Partition)
                        .Select(
                            topic =>
                                new ConsumerGroupHeartbeatRequest.TopicPartitionsData { TopicId = topic.Key, Partitions = [.. topic] }),
                ],
                EndsWithConnection = true,
            },
            request.ClientId).ConfigureAwait(false);
        return new ConsumerHeartbeatReply(
            response.ErrorCode.ToSessionError(),
            response.ErrorMessage ?? "",
            response.MemberEpoch,
            TimeSpan.FromMilliseconds(response.HeartbeatIntervalMs),
            response.Assignment is { } assignment
                ? [.. assignment.TopicPartitions.SelectMany(topic => topic.Partitions.Select(partition => (topic.TopicId, partition)))]
                : null)
        {
            ConnectionEnded = broker.Ended,
        };
    }

    public static async Task<ISessionReply> Leave(KafkaConnection broker, LeaveGroup request)
    {
        var response = await broker.RequestAsync<LeaveGroupResponse>(new LeaveGroupRequest
        {
            GroupId = request.GroupId,
            MemberId = request.MemberId,
            Members = [new() { MemberId = request.MemberId, GroupInstanceId = NullIfEmpty(request.InstanceId) }],
        }).ConfigureAwait(false);
        return new GroupReply(
            (response.ErrorCode != 0 || response.Members.Count == 0 ? response.ErrorCode : response.Members[0].ErrorCode).ToSessionError());
    }

    public static async Task<ISessionReply> Commit(KafkaConnection broker, CommitGroupOffsets request) =>
        new GroupOffsetsCommitted([.. (await CommitEach(broker, request).ConfigureAwait(false)).Select(code => code.ToSessionError())]);

    /// <returns>The protocol's error for each offset.</returns>
    public static async Task<ImmutableArray<short>> CommitEach(KafkaConnection broker, CommitGroupOffsets request)
    {
        var ids = request.Offsets.TopicIds();
        var response = await broker.RequestAsync<OffsetCommitResponse>(new OffsetCommitRequest
        {
            GroupId = request.GroupId,
            GenerationIdOrMemberEpoch = request.Generation,
            MemberId = request.MemberId,
            GroupInstanceId = NullIfEmpty(request.InstanceId),
            Topics = request.Offsets.ByTopic(
                offset => offset.Partition,
                offset => new OffsetCommitRequest.OffsetCommitRequestPartition
                {
                    PartitionIndex = offset.Partition.Partition,
                    CommittedOffset = offset.Offset.Value,
                    CommittedLeaderEpoch = offset.Epoch.Value,
                    CommittedMetadata = offset.Metadata,
                },
                (topic, parts) =>
                    new OffsetCommitRequest.OffsetCommitRequestTopic { Name = topic, TopicId = ids[topic], Partitions = parts }),
        }).ConfigureAwait(false);
        var outcomes = response.Topics.ByPartition(
            topic => topic.TopicId == Guid.Empty ? topic.Name : ids.FirstOrDefault(each => each.Value == topic.TopicId).Key ?? "",
            topic => topic.Partitions,
            partition => partition.PartitionIndex);
        return [.. request.Offsets.Select(offset => outcomes.GetValueOrDefault(offset.Partition)?.ErrorCode switch
        {
            // A member whose group is gone must join again, as earlier versions of the request tell it.
            (short)ErrorCode.GroupIdNotFound when request.Generation >= 0 => (short)ErrorCode.IllegalGeneration,
            var error => error ?? (short)ErrorCode.UnknownServerError,
        })];
    }

    private static string? NullIfEmpty(string text) => text.Length == 0 ? null : text;
}
