using ActorBroker.Kafka.Messages;

namespace ActorBroker.WebConsole.Tests.Authorization;

/// <summary>Every request and tagged field of the Kafka port, with who may send it. This repeats the node's rules on purpose.</summary>
internal static class KafkaCases
{
    private static readonly Public BeforeAuthentication = new("it comes before authentication");

    private static readonly KafkaCase[] Connection =
    [
        new(new ApiVersionsRequest(), 3, BeforeAuthentication),
        new(new SaslHandshakeRequest(), 1, BeforeAuthentication),
        new(new SaslAuthenticateRequest(), 1, BeforeAuthentication),
        new(new DescribeClusterRequest { EndpointType = 1 }, 1, new AnyUser("every client needs the addresses of the nodes")),
        new(new PeerHelloRequest { From = 2, To = 1, Nonce = new byte[32] }, 0, new Public("it begins a node's authentication")),
        new(new PeerProofRequest(), 0, new NodesOnly()),
        new(new PeerMessagesRequest(), 3, new NodesOnly()),
    ];

    private static readonly KafkaCase[] Topics =
    [
        new(new ProduceRequest { Acks = -1, TransactionalId = "x", TopicData = [new() { Name = "t", PartitionData = [new()] }] }, 9,
            new Needs("Write TransactionalId x, Write Topic t")),
        new(new FetchRequest { Topics = [new() { Topic = "t", Partitions = [new()] }] }, 11, new Needs("Read Topic t")),
        new(new ListOffsetsRequest { Topics = [new() { Name = "t", Partitions = [new()] }] }, 6, new Needs("Describe Topic t")),
        new(new OffsetForLeaderEpochRequest { Topics = [new() { Topic = "t", Partitions = [new()] }] }, 4, new Needs("Describe Topic t")),
        new(new DeleteRecordsRequest { Topics = [new() { Name = "t", Partitions = [new()] }] }, 2, new Needs("Delete Topic t")),
        new(new MetadataRequest { Topics = [new() { Name = "t" }], AllowAutoTopicCreation = false }, 9, new Needs("Describe Topic t")),
        new(new MetadataRequest { Topics = [new() { Name = "new" }], AllowAutoTopicCreation = true }, 9, new Needs("Create Topic new")),
        new(new MetadataRequest { Topics = [new() { Name = "newer" }], AllowAutoTopicCreation = true }, 9, new Needs("Create Cluster")),
        new(new DescribeTopicPartitionsRequest { Topics = [new() { Name = "t" }] }, 0, new Needs("Describe Topic t")),
        new(new CreateTopicsRequest { Topics = [new() { Name = "t" }] }, 5, new Needs("Create Topic t")),
        new(new CreateTopicsRequest { Topics = [new() { Name = "t" }] }, 5, new Needs("Create Cluster")),
        new(new DeleteTopicsRequest { TopicNames = ["none"] }, 4, new Needs("Delete Topic none")),
        new(new DeleteTopicsRequest { Topics = [new() { Name = "none" }] }, 6, new Needs("Delete Topic none")),
        new(new CreatePartitionsRequest { Topics = [new() { Name = "t" }] }, 2, new Needs("Alter Topic t")),
        new(new DescribeConfigsRequest
        {
            Resources = [new() { ResourceType = 2, ResourceName = "t" }, new() { ResourceType = 4, ResourceName = "1" }],
        }, 4, new Needs("DescribeConfigs Topic t, DescribeConfigs Cluster")),
        new(new AlterConfigsRequest { Resources = [new() { ResourceType = 2, ResourceName = "none" }] }, 2,
            new Needs("AlterConfigs Topic none")),
        new(new IncrementalAlterConfigsRequest
        {
            Resources = [new() { ResourceType = 2, ResourceName = "t" }, new() { ResourceType = 4, ResourceName = "1" }],
        }, 1, new Needs("AlterConfigs Topic t, AlterConfigs Cluster")),
        new(new DescribeProducersRequest { Topics = [new() { Name = "t", PartitionIndexes = [0] }] }, 0, new Needs("Read Topic t")),
        new(new DescribeTopicPartitionsRequest(), 0, new Filtered()),
    ];

    private static readonly KafkaCase[] Groups =
    [
        new(new FindCoordinatorRequest { Key = "g" }, 3, new Needs("Describe Group g")),
        new(new FindCoordinatorRequest { KeyType = 1, CoordinatorKeys = ["x"] }, 4, new Needs("Describe TransactionalId x")),
        new(new JoinGroupRequest { GroupId = "g" }, 5, new Needs("Read Group g")),
        new(new SyncGroupRequest { GroupId = "g" }, 3, new Needs("Read Group g")),
        new(new HeartbeatRequest { GroupId = "g" }, 3, new Needs("Read Group g")),
        new(new LeaveGroupRequest { GroupId = "g" }, 2, new Needs("Read Group g")),
        new(new ShareGroupHeartbeatRequest { GroupId = "g", SubscribedTopicNames = ["t"] }, 1, new Needs("Read Group g, Describe Topic t")),
        new(new ShareFetchRequest { GroupId = "g" }, 2, new Needs("Read Group g")),
        new(new ShareAcknowledgeRequest { GroupId = "g" }, 2, new Needs("Read Group g")),
        new(new ShareGroupDescribeRequest { GroupIds = ["g"] }, 1, new Needs("Describe Group g")),
        new(new DescribeShareGroupOffsetsRequest { Groups = [new() { GroupId = "g" }] }, 1, new Needs("Describe Group g")),
        new(new AlterShareGroupOffsetsRequest { GroupId = "g", Topics = [new() { TopicName = "t", Partitions = [new()] }] }, 0,
            new Needs("Read Group g, Read Topic t")),
        new(new DeleteShareGroupOffsetsRequest { GroupId = "g", Topics = [new() { TopicName = "t" }] }, 0,
            new Needs("Delete Group g, Read Topic t")),
        new(new ConsumerGroupHeartbeatRequest { GroupId = "g", SubscribedTopicNames = ["t"] }, 0,
            new Needs("Read Group g, Describe Topic t")),
        new(new OffsetCommitRequest { GroupId = "g", Topics = [new() { Name = "t", Partitions = [new()] }] }, 8,
            new Needs("Read Group g, Read Topic t")),
        new(new OffsetFetchRequest { GroupId = "g", Topics = [new() { Name = "t", PartitionIndexes = [0] }] }, 7,
            new Needs("Describe Group g, Describe Topic t")),
        new(new OffsetFetchRequest { Groups = [new() { GroupId = "g", Topics = [new() { Name = "t", PartitionIndexes = [0] }] }] }, 8,
            new Needs("Describe Group g, Describe Topic t")),
        new(new OffsetDeleteRequest { GroupId = "g", Topics = [new() { Name = "t", Partitions = [new()] }] }, 0,
            new Needs("Delete Group g, Read Topic t")),
        new(new DescribeGroupsRequest { Groups = ["g"] }, 5, new Needs("Describe Group g")),
        new(new ConsumerGroupDescribeRequest { GroupIds = ["g"] }, 0, new Needs("Describe Group g")),
        new(new ListGroupsRequest(), 4, new Filtered()),
        new(new DeleteGroupsRequest { GroupsNames = ["g"] }, 2, new Needs("Delete Group g")),
    ];

    private static readonly KafkaCase[] Transactions =
    [
        new(new InitProducerIdRequest { TransactionalId = "x" }, 4, new Needs("Write TransactionalId x")),
        new(new InitProducerIdRequest { TransactionalId = null }, 4, new Needs("IdempotentWrite Cluster", AnyTopicSuffices: true)),
        new(new InitProducerIdRequest { TransactionalId = null }, 4, new Needs("Write Topic some", AnyTopicSuffices: true)),
        new(new AddPartitionsToTxnRequest { V3AndBelowTransactionalId = "x", V3AndBelowTopics = [new() { Name = "t", Partitions = [0] }] },
            3, new Needs("Write TransactionalId x, Write Topic t")),
        new(new AddOffsetsToTxnRequest { TransactionalId = "x", GroupId = "g" }, 3, new Needs("Write TransactionalId x, Read Group g")),
        new(new EndTxnRequest { TransactionalId = "x" }, 3, new Needs("Write TransactionalId x")),
        new(new TxnOffsetCommitRequest { TransactionalId = "x", GroupId = "g", Topics = [new() { Name = "t", Partitions = [new()] }] }, 3,
            new Needs("Write TransactionalId x, Read Group g, Read Topic t")),
        new(new DescribeTransactionsRequest { TransactionalIds = ["x"] }, 0, new Needs("Describe TransactionalId x")),
        new(new ListTransactionsRequest(), 0, new Filtered()),
    ];

    private static readonly KafkaCase[] Cluster =
    [
        new(new WriteTxnMarkersRequest { Markers = [new() { Topics = [new() { Name = "t", PartitionIndexes = [0] }] }] }, 1,
            new Needs("ClusterAction Cluster")),
        new(new ListClientMetricsResourcesRequest(), 1, new Needs("DescribeConfigs Cluster")),
        new(new DescribeLogDirsRequest { Topics = null }, 4, new Needs("Describe Cluster")),
        new(new ElectLeadersRequest(), 2, new Needs("Alter Cluster")),
        new(new AlterPartitionReassignmentsRequest(), 0, new Needs("Alter Cluster")),
        new(new ListPartitionReassignmentsRequest(), 0, new Needs("Describe Cluster")),
        new(new DescribeQuorumRequest(), 1, new Needs("Describe Cluster")),
        new(new UpdateFeaturesRequest(), 1, new Needs("Alter Cluster")),
        new(new UnregisterBrokerRequest(), 0, new Needs("Alter Cluster")),
        new(new DescribeClientQuotasRequest(), 1, new Needs("DescribeConfigs Cluster")),
        new(new AlterClientQuotasRequest { Entries = [new()] }, 1, new Needs("AlterConfigs Cluster")),
        new(new DescribeUserScramCredentialsRequest(), 0, new Needs("Describe Cluster")),
        new(new AlterUserScramCredentialsRequest { Deletions = [new()] }, 0, new Needs("Alter Cluster")),
        new(new DescribeAclsRequest(), 2, new Needs("Describe Cluster")),
        new(new CreateAclsRequest { Creations = [new()] }, 2, new Needs("Alter Cluster")),
        new(new DeleteAclsRequest { Filters = [new()] }, 2, new Needs("Alter Cluster")),
    ];

    private static readonly KafkaCase[] Extensions =
    [
        new(new ProduceRequest { Acks = -1, TopicData = [new() { Name = "t", PartitionData = [new() { Copy = new() }] }] }, 9,
            new Needs("Write Topic t, AlterConfigs Topic t")),
        new(new ProduceRequest { Acks = -1, TopicData = [new() { Name = "t", PartitionData = [new() { RequiresKeyIndex = true }] }] }, 9,
            new Needs("Write Topic t"), "CurrentVersion"),
        new(new TxnOffsetCommitRequest
        {
            TransactionalId = "x",
            GroupId = "g",
            Topics = [new() { Name = "t", ReadTopicId = Guid.AllBitsSet, Partitions = [new()] }],
        }, 3, new Needs("Write TransactionalId x, Read Group g, Read Topic t")),
        new(new FetchRequest { DelayedRecords = 1, Topics = [new() { Topic = "t", Partitions = [new()] }] }, 12,
            new Needs("Read Topic t, DescribeConfigs Cluster")),
        new(new ListOffsetsRequest { Topics = [new() { Name = "t", Partitions = [new() { KeyLookup = new() }] }] }, 6,
            new Needs("Read Topic t"), "KeyResult"),
        new(new ListOffsetsRequest { ConfirmsLeader = true, Topics = [new() { Name = "t", Partitions = [new()] }] }, 6,
            new Needs("Describe Topic t")),
        new(new DeleteRecordsRequest { Repair = 0, Topics = [new() { Name = "t", Partitions = [new()] }] }, 2,
            new Needs("Delete Topic t"), "DamagedRanges", "IsRepair"),
        new(new DeleteRecordsRequest { Erase = new(), Topics = [new() { Name = "t", Partitions = [new()] }] }, 2,
            new Needs("Delete Topic t"), "Erasure"),
        new(new DeleteRecordsRequest
        {
            Erase = new() { IsAnywhere = true, Records = [new()] },
            Topics = [new() { Name = "t", Partitions = [new()] }],
        }, 2, new Needs("Delete Topic t"), "DeletedOrigin"),
        new(new DeleteRecordsRequest { CheckErasure = new(), Topics = [new() { Name = "t", Partitions = [new()] }] }, 2,
            new Needs("Delete Topic t")),
        new(new MetadataRequest { IncludeKeyPartitioners = true, Topics = null }, 9, new Filtered(), "KeyPartitioner"),
        new(new MetadataRequest { IncludeHiddenTopics = true, Topics = null }, 9, new Filtered { Secret = "hidden-deleted" }),
        new(new MetadataRequest { Topics = [new() { Name = TrashNames.HiddenNameOf("t", Guid.Empty) }] }, 9, new Needs("Describe Topic t")),
        new(new ListPartitionReassignmentsRequest { IncludeHiddenTopics = true }, 0, new Needs("Describe Cluster")),
        new(new ConsumerGroupHeartbeatRequest { GroupId = "g", EndsWithConnection = true }, 0, new Needs("Read Group g")),
        new(new ShareGroupHeartbeatRequest { GroupId = "g", StartsAtEarliest = true }, 1, new Needs("Read Group g")),
        new(new ShareFetchRequest
        {
            GroupId = "g",
            BacksOff = true,
            Topics = [new() { Partitions = [new() { AcknowledgementBatches = [new() { IsUnread = true }] }] }],
        }, 2, new Needs("Read Group g"), "TakesBackUnread"),
        new(new ShareAcknowledgeRequest
        {
            GroupId = "g",
            Topics = [new() { Partitions = [new() { AcknowledgementBatches = [new() { IsUnread = true }] }] }],
        }, 2, new Needs("Read Group g")),
        new(new UnregisterBrokerRequest { BrokerId = 9, MayLoseData = true }, 0, new Needs("Alter Cluster")),
        new(new DescribeUserScramCredentialsRequest { IncludeVerifiers = true }, 0, new Needs("Alter Cluster"), "Verifier"),
        new(new AlterUserScramCredentialsRequest { Upsertions = [new() { Name = "u", Verifier = "v" }] }, 0, new Needs("Alter Cluster")),
        new(new DescribeTableRequest { Topic = "t" }, 0, new Needs("Read Topic t")),
        new(new ReadTableFileRequest { Topic = "t" }, 0, new Needs("Read Topic t")),
        new(new WriteTableFileRequest { Topic = "t" }, 0, new Needs("Alter Cluster")),
    ];

    /// <summary>Each with the field of the DescribeCluster response that it has in the previous release.</summary>
    private static readonly (IRequest Request, Access Access, string Field)[] ExtensionRequests =
    [
        (new DescribeNodeMetricsRequest(), new Needs("Describe Cluster"), "Metrics"),
        (new DescribeNodeMetricsRequest(), new Filtered("Describe Cluster"), "Metrics"),
        (new DescribeNodeClientsRequest(), new Filtered("Describe Cluster"), "Clients"),
        (new StartScrubRequest(), new Needs("Alter Cluster"), "Scrub"),
        (new DescribeScrubRequest(), new Needs("Alter Cluster"), "Scrub"),
        (new CancelScrubsRequest(), new Needs("Alter Cluster"), "Scrub"),
        (new RebalanceClusterRequest { IsDryRun = true }, new Needs("Describe Cluster"), "Rebalance"),
        (new RebalanceClusterRequest(), new Needs("Alter Cluster"), "Rebalance"),
        (new ListTrashRequest(), new Filtered("Describe Cluster"), "Trash"),
        (new ListTrashRequest { IncludeSizes = true }, new Filtered("Describe Cluster"), "Trash"),
        (new OpenTrashEntryRequest { Topic = "t" }, new Needs("Read Topic t"), "Trash"),
        (new OpenTrashEntryRequest(), new Needs("Alter Cluster"), "Trash"),
        (new ReadTrashEntryRequest { Topic = "t" }, new Needs("Read Topic t"), "Trash"),
        (new ReadTrashEntryRequest(), new Needs("Alter Cluster"), "Trash"),
        (new PurgeTrashEntryRequest { Topic = "t" }, new Needs("Delete Topic t"), "Trash"),
        (new PurgeTrashEntryRequest(), new Needs("Alter Cluster"), "Trash"),
        (new UndeleteTopicRequest { Topic = "t" }, new Needs("Read Topic t, Create Topic t"), "Trash"),
        (new UndeleteTopicRequest { Topic = "t", AcceptsLoss = true }, new Needs("Read Topic t, Create Topic t"), "Trash"),
        (new UndeleteTopicRequest(), new Needs("Alter Cluster"), "Trash"),
        (new AcceptAlarmRequest { Topic = "t" }, new Needs("Alter Cluster"), "Trash"),
    ];

    /// <param name="topicId">The ID of the topic <c>t</c>.</param>
    public static KafkaCase[] All(Guid topicId) =>
    [
        .. Connection, .. Topics, .. Groups, .. Transactions, .. Cluster, .. Extensions,
        .. ExtensionRequests.Select(each => new KafkaCase(each.Request, 0, each.Access)),
        .. ExtensionRequests.Select(each => new KafkaCase(PreviousReleaseRequests.Wrap(each.Request)!, 1, each.Access, each.Field)),

        // Kafka's fields for followers give no more than a consumer gets.
        new(new FetchRequest
        {
            ClusterId = "c",
            ReplicaState = new() { ReplicaId = 2 },
            Topics = [new() { TopicId = topicId, Partitions = [new() { ReplicaDirectoryId = topicId }] }],
        }, 17, new Needs("Read Topic t")),
    ];
}
