using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Controller;
using ActorBroker.Controller.Balancing.Load;
using ActorBroker.Controller.Commands;
using ActorBroker.Controller.Nodes;
using ActorBroker.Kafka.Sasl;
using ActorBroker.Log;
using ActorBroker.Membership;
using ActorBroker.Membership.SlowDisks;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using ActorBroker.Raft;
using ActorBroker.Replication;
using ActorBroker.Scrubbing;
using ActorBroker.Security.Sasl;
using ActorBroker.Topics;

namespace ActorBroker.Tests.Controller;

/// <summary>Sample messages between nodes.</summary>
internal static class ControllerSamples
{
    public static readonly Guid Id = new(1, 2, 3, [4, 5, 6, 7, 8, 9, 10, 11]);
    public static readonly RequestId Request = new(12, 3);
    private static readonly ReplicaId One = new(1);
    private static readonly ReplicaId Two = new(2, 7);
    private static readonly MembershipAt Group = new(5, 2, new Raft.Membership([One, Two], [new ReplicaId(3)]));
    public static readonly ImmutableDictionary<string, string> Configs = ImmutableDictionary<string, string>.Empty.Add("note", "\"ü\u0001");

    /// <summary>The message that carries records.</summary>
    public static RaftMessage Append => RaftMessages()[2];

    /// <summary>At least one sample of every message type.</summary>
    public static object[] All() =>
    [
        .. RaftMessages().Select(message => new RaftEnvelope(Id, message)),
        new RaftEnvelope(Id, Append) { Bytes = [1, 2, 3, 0, 255] },
        new RegisterNode(4, Id, Guid.Empty, 2, "häuser", 9092, null, "akka.tcp://x@h:1"),
        new NodeAccepted(Id, 2, StoredMembership.Of(Group), long.MaxValue),
        new NodeRejected("its \"folder\""),
        new RegistrationRedirected(true),
        .. Commands().Select(command => new ForwardedCommand(17, command)),
        .. Replies().Select(reply => new CommandResponded(17, 4711, reply)),
        new ReportLeaders(new LeadersElected(2, [new LedTopic(Id, [0, 1], [5, 6])])),
        new ReportInSync(new InSyncChanged([new LaggingReplicas(Id, 3, 5, [1, 2])])),
        new ReportReassignmentReady(new MoveFinished(Id, 3, 9, 4)),
        new ReportReplicaLost(Id, 3, 2),
        new ReportLogLoss(new ReplicaWithLostLog(Id, 3, 2), Epoch: 7),
        new ReportLoad(2, TimeSpan.FromMinutes(2), true, [new(Id, 3, Traffic.Steady(1.5, 2))], Traffic.Steady(3, 4), [new(Id, 3, 9)], 5, 6)
        {
            HasDiskProblem = true,
        },
        new PreferLeader(Id, 3, 2),
        new FetchMetadata(Id, 100),
        new ActorBroker.Controller.Replication.FetchMetadataCopy(Id, Id, 1 << 20),
        new ActorBroker.Controller.Replication.MetadataCopyPart(Id, 0, 3, [7, 8, 9]),
        new MetadataFetched(100, 50, [7, 8, 9]),
        new FetchSnapshotPart(Id, 100, 1 << 20),
        new SnapshotPart(100, 0, 3) { Bytes = [7, 8, 9] },
        new LeaveNode(3, true),
        new LeaveProgress(5, false),
        new PeerTicketRequest(2),
        new PeerTicket(1, [new PeerEndpoint("::1", 9092)], [1, 2, 3]),
        new FindCluster(Id),
        new ClusterFound(Id),
        new TransactionCheckRequest(5, new TopicPartition("orders", 1), "tx", 7, 2, MayJoin: true),
        new TransactionCheckResponded(5, 3),
        new WriteMarkers("tx", 9, 7, IsCommitted: true, [1, 2, 3], [new TopicPartition("orders", 1)]),
        new ForwardedWrite("audit", 2, [1, 2], From: 3, Correlation: 7),
        new ForwardedWriteCompleted("audit", 2, 40, 7),
        new ForwardDeadLetters(new Guid(1, 2, 3, new byte[8]), new TopicPartition("billing.dead-letters", 1), [1, 2]),
        new StoreShareState(new ShareKey("g", Guid.AllBitsSet, 1), 2, Guid.AllBitsSet, 3, [0, 1]),
        new ShareStateStored(new ShareKey("g", Guid.AllBitsSet, 1), Guid.AllBitsSet, 3, ShareStoreOutcome.Fenced, null),
        new FindShareEnds(Guid.AllBitsSet, Guid.AllBitsSet, [0, 1]),
        new MemberHeartbeat(["akka.tcp://x@h:1"], ["akka.tcp://x@h:1", "akka.tcp://x@h:2"]),
        new MembersReached(["akka.tcp://x@h:1"]),
        new RelayProbe(7),
        new RelayProbeResponse(7, "akka.tcp://x@h:1"),
        new RelayedHeartbeat(1, 2, 0),
        new AnnounceLosses(Id, 3, [new LostRange(10, 12, Epoch: 4)]),
        new DigestRequest(Id, 3, Node: 2, CorrelationId: 7, From: 10, End: 12),
        new DigestResponse(Id, 3, CorrelationId: 7, Digest: -5),
        new CopyRequest(Id, 3, From: 2, CorrelationId: 7, Offset: 10, End: 12, Anchor: 11, AnchorEpoch: 4, CommittedIn: 5),
        new CopyResponse(Id, 3, CorrelationId: 7, CopyStatus.Copied, CleanedTo: 0, Resumes: 12) { Bytes = [7, 8, 9] },
        new ActivateReplica(Id, 3),
        new CheckLeader(Id, 3, From: 1, Epoch: 4, Round: 7),
        new LeaderConfirmed(Id, 3, From: 2, Incarnation: 1, Epoch: 4, Round: 7),
        new ClockRequest(7),
        new DiskSpeedReport(2, WriteMs: 400, FlushMs: null, IsSlow: true, IsRequest: true),
        new ClockResponse(2, 7, 1_700_000_000_000, 1_700_000_000_001, null),
        new ShareEndsFound(Guid.AllBitsSet, [7, -1]),
        new ReadSchemas(Guid.AllBitsSet, Guid.AllBitsSet, 7),
        new SchemasRead(Guid.AllBitsSet, Guid.AllBitsSet, [1, 2], 8, 9, null),
        new ReadConnectorTopic(Request, Id, 3),
        new ConnectorTopicRead(new(Request, Id, 3), Configs, null),
        new DeadLettersForwarded(new Guid(1, 2, 3, new byte[8]), "no leader"),
        new MarkersWritten("tx", 9, [new TopicPartition("orders", 1)]),
    ];

    public static RaftMessage[] RaftMessages() =>
    [
        new VoteRequest(One, Two, 3, 4, 2, 100, true, false),
        new VoteResponse(Two, One, 3, 4, true, true, MayLackTail: true, LossEpoch: 2),
        new AppendRequest(One, Two, 3, 5, 1, 8, 2, [Group], 4, 1, 77, RegainedAfter: 3, LossEpoch: 2, IsLast: true),
        new InstallRequest(One, Two, 3, 10, [new EpochStart(1, 0), new EpochStart(2, 4)], Group, 78, LossEpoch: 2),
        new AppendResponse(Two, One, 3, AppendOutcome.Diverged, 5, 4, 1, -1, PowerCuts: 3, IsQuiesced: true),
        new TimeoutNow(One, Two, 3, 100),
    ];

    private static IControllerCommand[] Commands() =>
    [
        new CreateTopic(Request, "orders", 3, -1, [[new NodeId(1)], [new NodeId(2), new NodeId(3)]], Configs, true, false),
        new DeleteTopic(Request, "orders"),
        new CreatePartitions(Request, "orders", 7, [], false),
        new ConfigureTopic(
            Request, "orders", [new("note", SettingOperation.Set, "\"ü\u0001"), new("other", SettingOperation.Delete, null)], false, true),
        new ReserveProducerId(Request),
        new MovePartitions(
            Request,
            [new PartitionTarget(new TopicPartition("orders", 1), [new NodeId(2)]),
                new PartitionTarget(new TopicPartition("orders", 2), [])]),
        new RebalanceCluster(Request, IsDryRun: true),
        new DrainNode(Request, new NodeId(4), true),
        new ThrottleNode(
            Request, new NodeId(4), [new RateChange(ThrottledRate.Follower, 1000), new RateChange(ThrottledRate.Folders, null)]),
        new DescribeQuorum(Request),
        new MetadataBarrier(Request),
        new FinalizeUpgrade(Request, 12, ValidateOnly: true),
        new ChangeTrash(Request, new([Id]), new(Id, 1, 5)),
        new UndeleteTopic(Request, Id, AcceptsLoss: true),
        new PurgeTopics(Request, [Id], "an operator has asked for it"),
        new ReportKeyPlacement(Request, new(Id, 2, "checking: 1", "crc32", -1, 17)),
        new RestoreMetadata(Request, new StoredCluster(Id, 7, 1, [], []), [new(Id, "orders", 3, 2, true, Configs.ToDictionary())]),
        new ElectRemaining(Request, [new TopicPartition("orders", 1)]),
        new RemoveNode(Request, new NodeId(4), true),
        new ChangeQuota(
            Request, new QuotaEntity(QuotaEntity.ClientId, null),
            ImmutableDictionary<string, double?>.Empty.Add(QuotaKey.ProducerByteRate, 0.5).Add(QuotaKey.ConsumerByteRate, null), true),
        new ConfigureGroup(Request, "g", ImmutableDictionary<string, int?>.Empty.Add(GroupConfigured.SessionTimeout, null), 9, 3, true),
        new ChangeUsers(
            Request,
            [new PasswordChange("alice", ScramMechanism.Sha256, ScramCredential.Of(ScramMechanism.Sha256, "x", [1, 2])),
                new PasswordChange("bob", ScramMechanism.Sha512, null)]),
        new LogOutSession(Request, new("alice", 7)),
        new ChangeAccess(Request, [new AccessRule(ResourceKind.Topic, "orders", true, "User:alice", "*", AccessOperation.Read, true)], []),
    ];

    private static IReply[] Replies() =>
    [
        new GroupConfigChanged(Request),
        new QuotaChanged(Request),
        new MetadataCommitted(Request, 7),
        new SecurityChanged(Request),
        new TopicReady(
            Request,
            new TopicImage(
                Id, "orders", true,
                [new PartitionImage(
                    0, [new NodeId(1), new NodeId(2)], new NodeId(1), new LeaderEpoch(4),
                    new PartitionMove(7, new NodeId(1), new NodeId(3)), OutOfSync: [new NodeId(2)])], Configs)),
        new TopicGone(Request, "orders", Id),
        new ProducerIdReserved(Request, long.MaxValue),
        new ControllerRefused(Request, ControllerError.NoOtherNode, "why"),
        new MovesPlanned(Request, [null, new MoveRefusal(ControllerError.UnknownPartition, "why")]),
        new RebalancePlanned(
            Request, null, "note", [new(1, Traffic.Steady(1.5, 2), 1.5, 7, 1, 8)], [new(new TopicPartition("orders", 1), 1, -1, 2, "why")]),
        new NodeChanged(Request, new NodeId(4), NodeStatus.Draining),
        new QuorumDescribed(
            Request, new NodeId(1), 3, 100, [new QuorumReplica(new NodeId(1), 100)], [new QuorumReplica(new NodeId(2), -1)]),
    ];
}
