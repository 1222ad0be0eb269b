using ActorBroker.Cluster;
using ActorBroker.Groups;
using ActorBroker.Groups.Consumers;
using ActorBroker.Kafka.Messages;
using ActorBroker.Kafka.Wire;

namespace ActorBroker.Tests.Groups.Consumers;

/// <summary>A member of the classic protocol: it joins, gets its assignment, and rejoins when a heartbeat response requires it.</summary>
/// <param name="isEager">True: revokes everything before joining. False: revokes only what it loses, and then rejoins.</param>
internal sealed class SimulatedClassicConsumer(string clientId, Subscription subscription, bool isEager)
    : SimulatedConsumer("", subscription)
{
    private const short Version = 3;
    private const int HeartbeatInterval = 3000;
    private string _memberId = "";
    private bool _mustJoin = true;

    public override string Id => _memberId;

    public override void Subscribe(Subscription subscription, long now)
    {
        Subscription = subscription;
        (_mustJoin, NextAt) = (true, now);
    }

    public override ConsumerHeartbeat? Leaving(bool isForAWhile) => null;

    public override void Act(Func<IGroupCommand, IReply> send, ClusterImage image, long now)
    {
        Heartbeats++;
        NextAt = now + HeartbeatInterval;
        if (Wanted is { } wanted)
        {
            Owned = wanted;
            Wanted = null;
        }

        if (_mustJoin
            || send(new GroupHeartbeat(default, "g", Epoch, _memberId, null)) is not GroupResponded { Error: GroupError.None } response)
        {
            Join(send, image, now);
        }
    }

    private void Join(Func<IGroupCommand, IReply> send, ClusterImage image, long now)
    {
        _mustJoin = true;
        NextAt = now + 100;
        if (isEager)
        {
            Owned = PartitionSet.Empty;
        }

        var protocol = new GroupProtocol(isEager ? "range" : "cooperative-sticky", Metadata(image));
        if (send(
            new JoinGroup(
                default, "g", _memberId, null, clientId, "host", "consumer", [protocol, new GroupProtocol("range", protocol.Metadata)],
                TimeSpan.FromSeconds(45), TimeSpan.FromSeconds(60), MustKnowMemberId: true)) is not JoinedGroup joined)
        {
            return;
        }

        if (joined.Error != GroupError.None)
        {
            Assert.Equal(GroupError.MemberIdRequired, joined.Error);
            _memberId = joined.MemberId;
            return;
        }

        Epoch = joined.Generation;
        if (send(
            new SyncGroup(
                default, "g", Epoch, _memberId, null, "consumer", joined.ProtocolName,
                System.Collections.Immutable.ImmutableDictionary<string, byte[]>.Empty))
            is not SyncedGroup { Error: GroupError.None } synced)
        {
            return;
        }

        var assigned = ClassicProtocolCodec.ReadAssignment(synced.Assignment, image)!;
        var mustRevoke = !Owned.IsWithin(assigned);
        (Owned, Wanted) = mustRevoke ? (Owned, assigned) : (assigned, null);
        _mustJoin = mustRevoke;
        NextAt = now + (mustRevoke ? RevocationTime : HeartbeatInterval);
    }

    private byte[] Metadata(ClusterImage image)
    {
        using var writer = new WireWriter();
        writer.WriteInt16(Version);
        new ConsumerProtocolSubscription
        {
            Topics = [.. Subscription.Names],
            OwnedPartitions =
                [.. Owned.ByTopic().Where(topic => image.Topic(topic.TopicId) is not null)
                    .Select(topic => new ConsumerProtocolSubscription.TopicPartition
            {
                Topic = image.Topic(topic.TopicId)!.Name,
                Partitions = topic.Numbers,
            })],
            GenerationId = Epoch,
        }.Write(writer, Version);
        return writer.ToArray();
    }
}
