using ActorBroker.Cluster;
using ActorBroker.Messages;
using Akka.Actor;

namespace ActorBroker.Groups.Consumers;

/// <summary>Serves the classic-protocol members of a <see cref="ConsumerGroup"/> during a rolling migration. Their generation is the member
/// epoch, the group has no leader, and they must rejoin to revoke or receive partitions.</summary>
/// <remarks>Stateless. Owner: the consumer group manager.</remarks>
internal sealed class ClassicMembers(GroupSettings settings)
{
    public void Join(ConsumerGroup group, JoinGroup command, IActorRef client, ClusterImage image, ITopicView topics, long now)
    {
        var refusal = Refusal(group, command, image, out var parsed);
        if (refusal != GroupError.None)
        {
            group.Outbox.Add((client, JoinedGroup.Refused(command.Id, refusal, command.MemberId)));
            return;
        }

        var memberId = command.MemberId.Length > 0 ? command.MemberId : $"{command.InstanceId ?? command.ClientId}-{settings.NewId()}";
        if (command is { MustKnowMemberId: true, MemberId: "", InstanceId: null })
        {
            group.Outbox.Add((client, JoinedGroup.Refused(command.Id, GroupError.MemberIdRequired, memberId)));
            return;
        }

        var profile = new MemberProfile(
            command.InstanceId, parsed.RackId, command.ClientId, command.ClientHost, parsed.Subscription, command.RebalanceTimeout,
            Assignor: null,
            new ClassicProfile(command.SessionTimeout, command.Protocols));
        var member = group.Update(memberId, profile, parsed.Owned, topics, now);
        group.Outbox.Add((client, new JoinedGroup(
            command.Id, GroupError.None, member.Epoch, ConsumerSubscription.ProtocolType, command.Protocols[0].Name, LeaderId: "",
            member.Id, [])));
    }

    public static void Sync(ConsumerGroup group, SyncGroup command, IActorRef client, long now)
    {
        var error = MemberError(group, command.MemberId, command.InstanceId, command.Generation);
        var member = group.Find(command.MemberId);
        if (error == GroupError.None
            && (command.ProtocolType is not (null or ConsumerSubscription.ProtocolType)
                || (command.ProtocolName is { } name && !member!.Profile.Classic!.Supports(name))))
        {
            error = GroupError.InconsistentProtocol;
        }
        else if (error == GroupError.None && group.Epoch > member!.Epoch && member.State != MemberState.Unrevoked)
        {
            error = GroupError.RebalanceInProgress;
        }

        if (error != GroupError.None)
        {
            group.Outbox.Add((client, SyncedGroup.Refused(command.Id, error)));
            return;
        }

        group.KeepAlive(member!, now);
        var protocol = member!.Profile.Classic!.Protocols[0];
        group.Outbox.Add((client, new SyncedGroup(
            command.Id, GroupError.None, ConsumerSubscription.ProtocolType, protocol.Name,
            ClassicProtocolCodec.WriteAssignment(member.Assigned, group.TopicNames, protocol.Metadata))));
    }

    /// <summary>A member that has to rejoin must do so within its rebalance timeout.</summary>
    public static void Heartbeat(ConsumerGroup group, GroupHeartbeat command, IActorRef client, long now)
    {
        var error = MemberError(group, command.MemberId, command.InstanceId, command.Generation);
        if (error == GroupError.None)
        {
            var member = group.Find(command.MemberId)!;
            group.KeepAlive(member, now);
            if (group.NeedsReconciliation(member))
            {
                error = GroupError.RebalanceInProgress;
                member.RevocationDeadline = Math.Min(
                    member.RevocationDeadline, now + (long)member.Profile.RebalanceTimeout.TotalMilliseconds);
            }
        }

        group.Outbox.Add((client, new GroupResponded(command.Id, error)));
    }

    public static void Leave(ConsumerGroup group, LeaveGroup command, IActorRef client, long now) =>
        group.Outbox.Add(
            (client, new LeftGroup(command.Id, GroupError.None, [.. command.Members.Select(member => Leave(group, member, now))])));

    /// <summary>The group as DescribeGroups reports it.</summary>
    public static GroupDescribed Describe(ConsumerGroup group, RequestId id)
    {
        var state = group.State switch
        {
            "Assigning" => GroupState.PreparingRebalance,
            "Reconciling" => GroupState.CompletingRebalance,
            "Stable" => GroupState.Stable,
            _ => GroupState.Empty,
        };
        return new GroupDescribed(id, GroupError.None, state.ToString(), ConsumerSubscription.ProtocolType, group.Assignor,
            [.. group.Members.Select(member => new DescribedMember(
                member.Id, member.Profile.InstanceId, member.Profile.ClientId, member.Profile.ClientHost,
                ClassicProtocolCodec.WriteSubscription(member, group.TopicNames),
                ClassicProtocolCodec.WriteAssignment(member.Owned, group.TopicNames)))]);
    }

    private static GroupError Leave(ConsumerGroup group, LeavingMember leaving, long now)
    {
        var member = group.FindStatic(leaving.InstanceId) ?? group.Find(leaving.MemberId);
        if (member is null || (leaving.InstanceId is not null && member.Profile.InstanceId != leaving.InstanceId))
        {
            return GroupError.UnknownMember;
        }

        if (leaving.MemberId.Length > 0 && leaving.MemberId != member.Id)
        {
            return GroupError.FencedInstance;
        }

        group.Leave(member, isTemporary: false, now, $"left{GroupHistory.FormatReason(leaving.Reason)}");
        return GroupError.None;
    }

    private GroupError Refusal(
        ConsumerGroup group, JoinGroup join, ClusterImage image, out (Subscription Subscription, PartitionSet Owned, string? RackId) parsed)
    {
        parsed = default;
        if (join.SessionTimeout < settings.SessionTimeoutMin || join.SessionTimeout > settings.SessionTimeoutMax)
        {
            return GroupError.InvalidSessionTimeout;
        }

        if (join.ProtocolType != ConsumerSubscription.ProtocolType || join.Protocols.IsEmpty
            || ClassicProtocolCodec.ReadSubscription(join.Protocols[0].Metadata, image) is not { } read)
        {
            return GroupError.InconsistentProtocol;
        }

        // The classic members need a common assignor for when the last member of the new protocol leaves.
        var others = group.Members.Where(member => member.Id != join.MemberId).Select(member => member.Profile.Classic)
            .OfType<ClassicProfile>().ToArray();
        if (!join.Protocols.Any(protocol => others.All(other => other.Supports(protocol.Name))))
        {
            return GroupError.InconsistentProtocol;
        }

        parsed = read;
        var known = group.FindStatic(join.InstanceId);
        return known is not null && join.MemberId.Length > 0 && join.MemberId != known.Id ? GroupError.FencedInstance
            : known is null && group.Find(join.MemberId) is null && group.Members.Count >= settings.MembersMax ? GroupError.GroupFull
            : GroupError.None;
    }

    private static GroupError MemberError(ConsumerGroup group, string memberId, string? instanceId, int generation) =>
        instanceId is not null && group.FindStatic(instanceId) is { } known && known.Id != memberId ? GroupError.FencedInstance
        : group.Find(memberId) is not { Profile.Classic: not null } member ? GroupError.UnknownMember
        : member.Epoch == generation ? GroupError.None
        : GroupError.IllegalGeneration;
}
