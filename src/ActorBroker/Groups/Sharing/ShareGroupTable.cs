using System.Collections.Immutable;
using ActorBroker.Groups.Consumers;
using ActorBroker.Kafka.Wire;

namespace ActorBroker.Groups.Sharing;

/// <summary>The share groups of one partition of <c>__consumer_offsets</c>, and their records there.</summary>
/// <remarks>The key types are outside Kafka's range, so its tools skip them. Strings and arrays are compact.
/// <code>
/// key                                        value, after an int16 version
/// 10000 | group                              epoch int32
/// 10001 | group | member                     client id | host | rack | topics
/// 10002 | group | topic id | partition       leader epoch int32 | owner uuid | sequence int64 | metadata version int64 | ShareState
/// 10003 | group | topic name                 topic id | began at int64 | end offsets, as varlongs
/// </code></remarks>
internal sealed class ShareGroupTable(GroupSettings settings)
{
    public const short GroupType = 10_000;
    public const short MemberType = 10_001;
    public const short OffsetType = 10_002;
    public const short TopicType = 10_003;

    private ImmutableSortedDictionary<string, ShareGroup> _groups =
        ImmutableSortedDictionary.Create<string, ShareGroup>(StringComparer.Ordinal);

    /// <summary>May be enumerated from any thread, and while groups are added.</summary>
    public IEnumerable<ShareGroup> Groups => Volatile.Read(ref _groups).Values;

    public ShareGroup? Find(string id) => _groups.GetValueOrDefault(id);

    public ShareGroup FindOrAdd(string id)
    {
        if (!_groups.TryGetValue(id, out var group))
        {
            Volatile.Write(ref _groups, _groups.Add(id, group = new ShareGroup(id, settings)));
        }

        return group;
    }

    public void Remove(string id) => Volatile.Write(ref _groups, _groups.Remove(id));

    public static (byte[] Key, byte[]? Value) GroupRecord(ShareGroup group) =>
        (Key(GroupType, group, _ => { }), Encode(0, writer => writer.WriteInt32(group.Epoch)));

    /// <summary>A tombstone if the group has no such member.</summary>
    public static (byte[] Key, byte[]? Value) MemberRecord(ShareGroup group, string member) => (
        Key(MemberType, group, writer => writer.WriteString(member, true)),
        group.Members.GetValueOrDefault(member)?.Profile is not { } profile ? null : Encode(0, writer =>
        {
            writer.WriteString(profile.ClientId, true);
            writer.WriteString(profile.Host, true);
            writer.WriteNullableString(profile.Rack, true);
            writer.WriteArrayCount(profile.Topics.Length, true);
            foreach (var topic in profile.Topics)
            {
                writer.WriteString(topic, true);
            }
        }));

    /// <summary>A tombstone if the group has no state for the partition.</summary>
    public static (byte[] Key, byte[]? Value) OffsetRecord(ShareGroup group, GroupPartition partition) => (
        Key(OffsetType, group, writer =>
        {
            writer.WriteUuid(partition.TopicId);
            writer.WriteInt32(partition.Number);
        }),
        group.Offsets.GetValueOrDefault(partition) is not { } stored ? null : Encode(0, writer =>
        {
            writer.WriteInt32(stored.LeaderEpoch);
            writer.WriteUuid(stored.Owner);
            writer.WriteInt64(stored.Sequence);
            writer.WriteInt64(stored.MetadataVersion);
            writer.WriteBytes(stored.State.ToBytes(), true);
        }));

    /// <summary>A tombstone if the group has not begun to read the topic.</summary>
    public static (byte[] Key, byte[]? Value) TopicRecord(ShareGroup group, string topic) => (
        Key(TopicType, group, writer => writer.WriteString(topic, true)),
        group.TopicStarts.GetValueOrDefault(topic) is not { } start ? null : Encode(0, writer =>
        {
            writer.WriteUuid(start.TopicId);
            writer.WriteInt64(start.StartedAtMs);
            writer.WriteArrayCount(start.Ends.Length, true);
            Array.ForEach(start.Ends, end => writer.WriteVarLong(end));
        }));

    /// <returns>False if the record is damaged or has a newer format.</returns>
    public bool Apply(short type, ref WireReader key, ReadOnlyMemory<byte>? bytes)
    {
        var id = key.ReadString(true);
        var name = type is MemberType or TopicType ? key.ReadString(true) : "";
        var partition = type == OffsetType ? new GroupPartition(key.ReadUuid(), key.ReadInt32()) : default;
        var value = new WireReader(bytes ?? default);
        if (key.Error != WireError.None || (bytes is not null && value.ReadInt16() != 0))
        {
            return false;
        }

        switch (type)
        {
            case GroupType when bytes is null:
                Remove(id);
                break;
            case GroupType:
                FindOrAdd(id).Epoch = value.ReadInt32();
                break;
            case MemberType when bytes is null:
                Find(id)?.Members.Remove(name);
                break;
            case MemberType:
                FindOrAdd(id).Members[name] = new ShareMember(ReadProfile(name, ref value));
                break;
            case TopicType when bytes is null:
                Find(id)?.TopicStarts = _groups[id].TopicStarts.Remove(name);
                break;
            case TopicType:
                FindOrAdd(id).TopicStarts = _groups[id].TopicStarts.SetItem(name, ReadStart(ref value));
                break;
            case OffsetType when bytes is null:
                Find(id)?.Offsets = _groups[id].Offsets.Remove(partition);
                break;
            default:
                var (epoch, owner, sequence, version) = (value.ReadInt32(), value.ReadUuid(), value.ReadInt64(), value.ReadInt64());
                if (ShareState.Read(value.ReadBytes(true)) is not { } state)
                {
                    return false;
                }

                var group = FindOrAdd(id);
                group.Offsets = group.Offsets.SetItem(partition, new StoredShare(epoch, owner, sequence, version, state));
                break;
        }

        return value.Error == WireError.None;
    }

    private static TopicStart ReadStart(ref WireReader value)
    {
        var (topicId, startedAtMs) = (value.ReadUuid(), value.ReadInt64());
        List<long> ends = [];
        for (var left = value.ReadArrayCount(true, 1); left > 0; left--)
        {
            ends.Add(value.ReadVarLong());
        }

        return new TopicStart(topicId, startedAtMs, [.. ends]);
    }

    private static ShareProfile ReadProfile(string member, ref WireReader value)
    {
        var (client, host, rack) = (value.ReadString(true), value.ReadString(true), value.ReadNullableString(true));
        List<string> topics = [];
        for (var left = value.ReadArrayCount(true, 1); left > 0; left--)
        {
            topics.Add(value.ReadString(true));
        }

        return new ShareProfile(member, client, host, rack, [.. topics.Distinct()]);
    }

    private static byte[] Key(short type, ShareGroup group, Action<WireWriter> rest) => Encode(type, writer =>
    {
        writer.WriteString(group.Id, true);
        rest(writer);
    });

    private static byte[] Encode(short head, Action<WireWriter> body)
    {
        using var writer = new WireWriter();
        writer.WriteInt16(head);
        body(writer);
        return writer.ToArray();
    }
}
