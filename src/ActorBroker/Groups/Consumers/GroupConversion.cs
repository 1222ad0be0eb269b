using ActorBroker.Cluster;
using ActorBroker.Workarounds;

namespace ActorBroker.Groups.Consumers;

/// <summary>Converts a group between the classic and the KIP-848 protocol while its members keep consuming.</summary>
internal static class GroupConversion
{
    /// <summary>Converts a classic group. Members keep their assignments, and the generation becomes the epoch.</summary>
    /// <returns>Null if a member is not a consumer, or depends on user data from its own assignor, which the server's cannot supply.
    /// The classic group is not modified.</returns>
    public static ConsumerGroup? ToConsumers(Group classic, GroupSettings settings, ClusterImage image, long now)
    {
        if (classic.Members.Count > 0 && classic.ProtocolType != ConsumerSubscription.ProtocolType)
        {
            return null;
        }

        var group = new ConsumerGroup(classic.Id, settings);
        group.Restore(epoch: classic.Generation, targetEpoch: classic.Generation);
        foreach (var member in classic.Members)
        {
            if (ClassicProtocolCodec.ReadSubscription(member.Protocols[0].Metadata, image) is not { } parsed
                || ClassicProtocolCodec.ReadAssignment(member.Assignment, image) is not { } assigned
                || (ClassicProtocolCodec.HasUserData(member.Assignment) && !ClientWorkarounds.HasDispensableUserData(classic.ProtocolName)))
            {
                return null;
            }

            group.RestoreProfile(member.Id, new MemberProfile(
                member.InstanceId, parsed.RackId, member.ClientId, member.ClientHost, parsed.Subscription, member.RebalanceTimeout,
                Assignor: null,
                new ClassicProfile(member.SessionTimeout, member.Protocols)));
            var restored = group.RestoreMember(member.Id);
            (restored.Epoch, restored.Assigned, restored.Target) = (member.ConvertedEpoch ?? classic.Generation, assigned, assigned);
        }

        group.Resume(now);
        group.Unsaved.Add(GroupRecord.Classic);
        group.SaveAll();
        return group;
    }

    /// <summary>Converts a group that has only classic members, and starts a rebalance from their current assignments.</summary>
    public static void ToClassic(ConsumerGroup group, Group classic, long now)
    {
        var members = group.Members.Select(member => (Member: member, Classic: member.Profile.Classic!)).ToArray();
        var common = members.Length == 0
            ? null
            : members[0].Classic.Protocols.First(protocol => members.All(member => member.Classic.Supports(protocol.Name))).Name;

        var generation = members.Length == 0 ? group.Epoch : members.Max(member => member.Member.Epoch);
        classic.Restore(generation, ConsumerSubscription.ProtocolType, common, members.FirstOrDefault().Member?.Id, members.Select(each => (
            new JoinGroup(
                default, group.Id, each.Member.Id, each.Member.Profile.InstanceId, each.Member.Profile.ClientId,
                each.Member.Profile.ClientHost,
                ConsumerSubscription.ProtocolType, each.Classic.Protocols, each.Classic.SessionTimeout,
                each.Member.Profile.RebalanceTimeout, MustKnowMemberId: false),
            ClassicProtocolCodec.WriteAssignment(each.Member.Assigned, group.TopicNames, each.Classic.Protocols[0].Metadata))),
                group.EmptySince);
        foreach (var member in classic.Members)
        {
            member.ConvertedEpoch = group.Find(member.Id)!.Epoch;
        }

        if (members.Length > 0)
        {
            classic.Resume(now);
            classic.History?.AddCause("its last member of the new protocol left, so it was converted to a classic group");
            classic.Rebalance(now);
        }
    }
}
