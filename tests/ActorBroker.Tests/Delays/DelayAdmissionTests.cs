using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Delays;
using ActorBroker.Kafka;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Security.Access;
using ActorBroker.Topics;
using Akka.Actor;

namespace ActorBroker.Tests.Delays;

/// <summary>Rejections of delayed records that depend on the cluster's metadata or on ACLs. The companion (or partner) of a retry topic is
/// its dead-letter topic.</summary>
public sealed class DelayAdmissionTests
{
    private static readonly TopicSettings Defaults = BrokerSettings.Read(NodeConfig.Build(new BrokerNodeOptions())).TopicDefaults;
    private static readonly TopicSettings Retrying = Defaults with { Delivery = DeliverySettings.Default with { Delays = "1s" } };

    [Theory]
    [InlineData("billing.retry", ErrorCode.TopicAuthorizationFailed)]
    [InlineData("billing.", null)]
    public void Retrying_records_requires_Write_on_the_dead_letter_topic(string allowed, ErrorCode? error) =>
        Assert.Equal(error, Split(Retrying, allowed: allowed)?.Error);

    [Fact]
    public void Compacted_companion_topic_is_rejected() =>
        Assert.Contains("is compacted", Split(Retrying, partnerPolicy: "compact")?.Message, StringComparison.Ordinal);

    [Fact]
    public void Decompression_bomb_is_rejected() => Assert.Equal(ErrorCode.MessageTooLarge, Split(Defaults, valueBytes: 17 << 20)?.Error);

    private static DelayRefusal? Split(
        TopicSettings topic, string allowed = "billing.", string partnerPolicy = "delete", int valueBytes = 1)
    {
        var acls = new AclTable([new(ResourceKind.Topic, allowed, IsPrefix: true, "User:alice", "*", AccessOperation.Write, true)]);
        var permissions = new ClientPermissions(new AccessSettings(true, []), () => acls, "1.1.1.1") { User = "alice" };
        var writer = new BatchWriter { Codec = CompressionCodec.Zstd };
        writer.Add(1, NullableBytes.Null, new byte[valueBytes], [new("deliver-after", "1s"u8.ToArray())]);
        Assert.Equal(BatchError.None, BatchCheck.Check(writer.ToArray(), int.MaxValue, out var batch));
        var admission = new DelayAdmission(new TwoNodes(partnerPolicy), Defaults, permissions);

        var refusal = admission.Split(new TopicPartition("billing.retry", 0), topic, batch, 1, int.MaxValue, out var split);

        Assert.Equal(refusal is null, split is not null);
        return refusal;
    }

    private sealed class TwoNodes(string partnerPolicy) : IClusterMetadata
    {
        private static readonly ImmutableArray<NodeId> Ids = [new(1), new(2)];

        public ClusterImage Current { get; } =
            (ClusterImage.Empty with { Nodes = Ids.ToImmutableDictionary(id => id, id => new NodeImage(id, "localhost", 9092, null)) })
            .With(Topic("billing.retry", "delete")).With(Topic("billing.dead-letters", partnerPolicy));

        public NodeId Leader => Ids[0];

        public IActorRef Controller => ActorRefs.Nobody;

        private static TopicImage Topic(string name, string policy) => new(
            Guid.NewGuid(), name, IsInternal: false, [new PartitionImage(0, Ids, Ids[0], new LeaderEpoch(1))],
            ImmutableDictionary<string, string>.Empty.Add("cleanup.policy", policy));
    }
}
