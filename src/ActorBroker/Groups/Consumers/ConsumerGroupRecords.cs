using System.Buffers.Binary;
using ActorBroker.Kafka.Messages;
using ActorBroker.Kafka.Wire;
using ActorBroker.Security.Access;

namespace ActorBroker.Groups.Consumers;

/// <summary>The records of KIP-848 groups in <c>__consumer_offsets</c>, in Kafka's formats. The key version is the record type
/// (<see cref="GroupRecord"/>). The time at which a group became empty is a custom tagged field, which other readers skip.</summary>
internal static class ConsumerGroupRecords
{
    private const short ValueVersion = 0;

    /// <summary>A record with the group's current state, or a tombstone.</summary>
    /// <param name="group">Null if the group is deleted.</param>
    /// <param name="member">Empty where the record is about the group.</param>
    public static (byte[] Key, byte[]? Value) Of(string groupId, ConsumerGroup? group, GroupRecord record, string member)
    {
        if (record == GroupRecord.Classic)
        {
            return (GroupRecords.GroupKey(groupId), null);
        }

        var key = Encode((short)record, KeyOf(groupId, record, member));
        var value = member.Length > 0
            ? group?.Find(member) is { } known ? ValueOf(known, record) : null
            : group is not null ? ValueOf(group, record) : null;
        return (key, value is null ? null : Encode(ValueVersion, value));
    }

    /// <summary>All live records of a group.</summary>
    public static IEnumerable<(byte[] Key, byte[] Value)> All(ConsumerGroup group)
    {
        GroupRecord[] ofGroup = [GroupRecord.Epoch, GroupRecord.Topics, GroupRecord.TargetEpoch];
        GroupRecord[] ofMember = [GroupRecord.Member, GroupRecord.Target, GroupRecord.Assigned];
        return ofGroup.Select(record => Of(group.Id, group, record, ""))
            .Concat(group.Members.SelectMany(member => ofMember.Select(record => Of(group.Id, group, record, member.Id))))
            .Select(record => (record.Key, record.Value!));
    }

    /// <summary>Reads one record into the table.</summary>
    /// <returns>False if the record cannot be decoded.</returns>
    public static bool Apply(GroupTable table, GroupRecord record, ref WireReader key, ReadOnlyMemory<byte>? value)
    {
        var groupId = key.ReadString(isFlexible: false);
        var memberId = record is GroupRecord.Member or GroupRecord.Target or GroupRecord.Assigned ? key.ReadString(isFlexible: false) : "";
        if (key.Error != WireError.None)
        {
            return false;
        }

        if (value is not { } bytes)
        {
            Forget(table, record, groupId, memberId);
            return true;
        }

        if (bytes.Length < sizeof(short) || BinaryPrimitives.ReadInt16BigEndian(bytes.Span) != ValueVersion)
        {
            return false;
        }

        var reader = new WireReader(bytes[sizeof(short)..]);
        Action<ConsumerGroup>? restore = record switch
        {
            GroupRecord.Epoch => Restore(ConsumerGroupMetadataValue.Read(ref reader, ValueVersion)),
            GroupRecord.Topics => Restore(ConsumerGroupPartitionMetadataValue.Read(ref reader, ValueVersion)),
            GroupRecord.Member => Restore(memberId, ConsumerGroupMemberMetadataValue.Read(ref reader, ValueVersion)),
            GroupRecord.TargetEpoch => Restore(ConsumerGroupTargetAssignmentMetadataValue.Read(ref reader, ValueVersion)),
            GroupRecord.Target => Restore(memberId, ConsumerGroupTargetAssignmentMemberValue.Read(ref reader, ValueVersion)),
            GroupRecord.Assigned => Restore(memberId, ConsumerGroupCurrentMemberAssignmentValue.Read(ref reader, ValueVersion)),
            _ => null,
        };
        if (reader.Error != WireError.None)
        {
            return false;
        }

        if (record == GroupRecord.Epoch)
        {
            // A classic group with this ID was loaded from an earlier record, so this KIP-848 group replaces it.
            table.ForgetGroup(groupId);
        }

        restore?.Invoke(table.Consumers.Group(groupId));
        return true;
    }

    private static Action<WireWriter> KeyOf(string group, GroupRecord record, string member) => writer =>
    {
        writer.WriteString(group, isFlexible: false);
        if (record is GroupRecord.Member or GroupRecord.Target or GroupRecord.Assigned)
        {
            writer.WriteString(member, isFlexible: false);
        }
    };

    private static Action<WireWriter> ValueOf(ConsumerGroup group, GroupRecord record) => writer =>
    {
        switch (record)
        {
            case GroupRecord.Epoch:
                new ConsumerGroupMetadataValue { Epoch = group.Epoch, EmptySince = group.EmptySince ?? -1 }.Write(writer, ValueVersion);
                break;
            case GroupRecord.Topics:
                new ConsumerGroupPartitionMetadataValue
                {
                    Topics = [.. group.Topics.Select(topic => new ConsumerGroupPartitionMetadataValue.TopicMetadata
                    {
                        TopicId = topic.Id,
                        TopicName = topic.Name,
                        NumPartitions = topic.Partitions,
                    })],
                }.Write(writer, ValueVersion);
                break;
            default:
                new ConsumerGroupTargetAssignmentMetadataValue { AssignmentEpoch = group.TargetEpoch }.Write(writer, ValueVersion);
                break;
        }
    };

    private static Action<WireWriter> ValueOf(ConsumerMember member, GroupRecord record) => writer =>
    {
        switch (record)
        {
            case GroupRecord.Member:
                ValueOf(member.Profile).Write(writer, ValueVersion);
                break;
            case GroupRecord.Target:
                new ConsumerGroupTargetAssignmentMemberValue
                {
                    TopicPartitions =
                        [.. member.Target.ByTopic().Select(topic => new ConsumerGroupTargetAssignmentMemberValue.TopicPartition
                    {
                        TopicId = topic.TopicId,
                        Partitions = topic.Numbers,
                    })],
                }.Write(writer, ValueVersion);
                break;
            default:
                new ConsumerGroupCurrentMemberAssignmentValue
                {
                    MemberEpoch = member.Epoch,
                    PreviousMemberEpoch = member.PreviousEpoch,
                    State = (sbyte)member.State,
                    AssignedPartitions = Stored(member.Assigned),
                    PartitionsPendingRevocation = Stored(member.Revoking),
                }.Write(writer, ValueVersion);
                break;
        }
    };

    private static ConsumerGroupMemberMetadataValue ValueOf(MemberProfile profile) => new()
    {
        InstanceId = profile.InstanceId,
        RackId = profile.RackId,
        ClientId = profile.ClientId,
        ClientHost = profile.ClientHost,
        SubscribedTopicNames = [.. profile.Subscription.Names],
        SubscribedTopicRegex = profile.Subscription.Pattern,
        ReaderPrincipal = profile.Subscription.Reader?.Principal ?? "",
        ReaderHost = profile.Subscription.Reader?.Host ?? "",
        ReaderGroups = [.. (profile.Subscription.Reader?.Groups ?? []).Order(StringComparer.Ordinal)],
        RebalanceTimeoutMs = (int)profile.RebalanceTimeout.TotalMilliseconds,
        ServerAssignor = profile.Assignor,
        EndsWithConnection = profile.EndsWithConnection,
        ClassicMemberMetadata = profile.Classic is not { } classic ? null : new()
        {
            SessionTimeoutMs = (int)classic.SessionTimeout.TotalMilliseconds,
            SupportedProtocols = [.. classic.Protocols.Select(protocol => new ConsumerGroupMemberMetadataValue.ClassicProtocol
            {
                Name = protocol.Name,
                Metadata = protocol.Metadata,
            })],
        },
    };

    private static void Forget(GroupTable table, GroupRecord record, string groupId, string memberId)
    {
        if (record == GroupRecord.Epoch)
        {
            table.Consumers.Forget(groupId);
        }
        else if (record == GroupRecord.Member)
        {
            table.Consumers.Find(groupId)?.Forget(memberId);
        }
        else if (memberId.Length > 0 && table.Consumers.Find(groupId)?.Find(memberId) is { } member)
        {
            if (record == GroupRecord.Target)
            {
                member.Target = PartitionSet.Empty;
            }
            else
            {
                (member.Assigned, member.Revoking) = (PartitionSet.Empty, PartitionSet.Empty);
            }
        }
    }

    private static Action<ConsumerGroup> Restore(ConsumerGroupMetadataValue value) => group =>
    {
        group.Restore(epoch: value.Epoch);
        group.EmptySince = value.EmptySince >= 0 ? value.EmptySince : null;
    };

    private static Action<ConsumerGroup> Restore(ConsumerGroupPartitionMetadataValue value) =>
        group => group.Restore(
            topics: [.. value.Topics.Select(topic => new AssignableTopic(topic.TopicName, topic.TopicId, topic.NumPartitions))]);

    private static Action<ConsumerGroup> Restore(ConsumerGroupTargetAssignmentMetadataValue value) =>
        group => group.Restore(targetEpoch: value.AssignmentEpoch);

    private static Action<ConsumerGroup> Restore(string memberId, ConsumerGroupMemberMetadataValue value) =>
        group => group.RestoreProfile(memberId, new MemberProfile(
        value.InstanceId,
        value.RackId,
        value.ClientId,
        value.ClientHost,
        Subscription.Create(
            value.SubscribedTopicNames, value.SubscribedTopicRegex,
            value.ReaderPrincipal.Length > 0
                ? new AclSubject(value.ReaderPrincipal, value.ReaderHost) { Groups = [.. value.ReaderGroups] }
                : null),
        TimeSpan.FromMilliseconds(value.RebalanceTimeoutMs),
        value.ServerAssignor,
        value.ClassicMemberMetadata is not { } classic ? null : new ClassicProfile(
            TimeSpan.FromMilliseconds(classic.SessionTimeoutMs),
            [.. classic.SupportedProtocols.Select(protocol => new GroupProtocol(protocol.Name, protocol.Metadata.ToArray()))]))
        {
            EndsWithConnection = value.EndsWithConnection,
        });

    private static Action<ConsumerGroup> Restore(string memberId, ConsumerGroupTargetAssignmentMemberValue value) => group =>
        group.RestoreMember(memberId).Target = PartitionSet.Of(
            value.TopicPartitions.SelectMany(topic => topic.Partitions.Select(number => new GroupPartition(topic.TopicId, number))));

    private static Action<ConsumerGroup> Restore(string memberId, ConsumerGroupCurrentMemberAssignmentValue value) => group =>
    {
        var member = group.RestoreMember(memberId);
        member.Epoch = value.MemberEpoch;
        member.PreviousEpoch = value.PreviousMemberEpoch;
        member.State = (MemberState)value.State;
        member.Assigned = Read(value.AssignedPartitions);
        member.Revoking = Read(value.PartitionsPendingRevocation);
    };

    private static List<ConsumerGroupCurrentMemberAssignmentValue.TopicPartitions> Stored(PartitionSet partitions) =>
        [.. partitions.ByTopic().Select(
            topic =>
                new ConsumerGroupCurrentMemberAssignmentValue.TopicPartitions { TopicId = topic.TopicId, Partitions = topic.Numbers })];

    private static PartitionSet Read(List<ConsumerGroupCurrentMemberAssignmentValue.TopicPartitions> topics) =>
        PartitionSet.Of(topics.SelectMany(topic => topic.Partitions.Select(number => new GroupPartition(topic.TopicId, number))));

    private static byte[] Encode(short version, Action<WireWriter> body)
    {
        using var writer = new WireWriter();
        writer.WriteInt16(version);
        body(writer);
        return writer.ToArray();
    }
}
