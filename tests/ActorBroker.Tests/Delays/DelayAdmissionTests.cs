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

/// <summary>Rejections that need a cluster, or ACLs.</summary>
public sealed class DelayAdmissionTests
{
    private static readonly TopicSettings Defaults = BrokerSettings.Read(NodeConfig.Build(new BrokerNodeOptions())).TopicDefaults;
    private static readonly TopicSettings Retrying = Defaults with { Delivery = DeliverySettings.Default with { Delays = "1s" } };

    [Theory]
    [InlineData("billing.retry", ErrorCode.TopicAuthorizationFailed)]
    [InlineData("billing.", null)]
    public void Who_hands_records_back_needs_the_right_to_write_their_dead_letters(string allowed, ErrorCode? error) =>
        Assert.Equal(error, Split(Retrying, allowed: allowed)?.Error);

    [Theory]
    [InlineData(MetadataState.DeliverySince - 1, ErrorCode.InvalidRecord)]
    [InlineData(null, ErrorCode.NotEnoughReplicas)]
    [InlineData(MetadataState.DeliverySince, null)]
    public void No_record_waits_before_all_nodes_would_release_it(int? version, ErrorCode? error) => Assert.Equal(error, Split(Defaults, version)?.Error);

    [Fact]
    public void A_partner_that_is_compacted_is_none() => Assert.Contains("is compacted", Split(Retrying, partnerPolicy: "compact")?.Message, StringComparison.Ordinal);

    [Fact]
    public void A_small_batch_that_unpacks_to_very_much_is_refused() => Assert.Equal(ErrorCode.MessageTooLarge, Split(Defaults, valueBytes: 17 << 20)?.Error);

    private static DelayRefusal? Split(TopicSettings topic, int? version = MetadataState.EventsVersion, string allowed = "billing.", string partnerPolicy = "delete", int valueBytes = 1)
    {
        var book = new AccessBook([new(ResourceKind.Topic, allowed, IsPrefix: true, "User:alice", "*", AccessOperation.Write, true)]);
        var rights = new ClientRights(new AccessSettings(true, []), () => book, "1.1.1.1") { User = "alice" };
        var writer = new BatchWriter { Codec = CompressionCodec.Zstd };
        writer.Add(1, NullableBytes.Null, new byte[valueBytes], [new("deliver-after", "1s"u8.ToArray())]);
        Assert.Equal(BatchError.None, BatchCheck.Check(writer.ToArray(), int.MaxValue, out var batch));
        var admission = new DelayAdmission(new NodeId(1), new TwoNodes(version, partnerPolicy), Defaults, rights);

        var refusal = admission.Split(new TopicPartition("billing.retry", 0), topic, batch, 1, int.MaxValue, out var split);

        Assert.Equal(refusal is null, split is not null);
        return refusal;
    }

    private sealed class TwoNodes(int? version, string partnerPolicy) : IClusterMetadata
    {
        private static readonly ImmutableArray<NodeId> Ids = [new(1), new(2)];

        public ClusterImage Current { get; } = (ClusterImage.Empty with { Nodes = Ids.ToImmutableDictionary(id => id, id => new NodeImage(id, "localhost", 9092, null)) })
            .With(Topic("billing.retry", "delete")).With(Topic("billing.dead-letters", partnerPolicy));

        public NodeId Leader => Ids[0];

        public IActorRef Controller => ActorRefs.Nobody;

        public int? VersionOf(NodeId node) => version;

        private static TopicImage Topic(string name, string policy) => new(
            Guid.NewGuid(), name, IsInternal: false, [new PartitionImage(0, Ids, Ids[0], new LeaderEpoch(1))], ImmutableDictionary<string, string>.Empty.Add("cleanup.policy", policy));
    }
}
