using System.Collections.Frozen;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;
using ActorBroker.Security.Access;
using static ActorBroker.Messages.AccessOperation;
using static ActorBroker.Messages.ResourceKind;

namespace ActorBroker.Sessions.Authorization;

/// <summary>The permissions that each API requires, as in Kafka. Every client API must be listed. Peers authenticate separately and need
/// none.</summary>
internal static class RequestRules
{
    private const sbyte TopicConfig = 2;
    private const sbyte GroupConfig = 32;
    private const sbyte TransactionCoordinator = 1;

    // Version negotiation and authentication come before authorization.
    private static readonly RequestRule[] ConnectionRules =
    [
        Unrestricted<ApiVersionsRequest>(ApiKey.ApiVersions),
        Unrestricted<SaslHandshakeRequest>(ApiKey.SaslHandshake),
        Unrestricted<SaslAuthenticateRequest>(ApiKey.SaslAuthenticate),
    ];

    private static readonly RequestRule[] RecordRules =
    [
        new RequestRule<ProduceRequest>(ApiKey.Produce)
            .ForEntireRequest(body => body.TransactionalId is { } id ? new RequiredPermission(Write, TransactionalId, id) : null)
            .RequiresForEach(body => body.TopicData, (_, _, topic) => On(Write, topic.Name)),

        // FetchHandler checks Read on each topic, since an incremental fetch need not name its topics. The extension field DelayedRecords
        // lets backups and cluster links read records that are not due yet, so it needs a permission on the cluster.
        new RequestRule<FetchRequest>(ApiKey.Fetch)
            .ForEntireRequest(body => body.DelayedRecords != 0 ? RequiredPermission.OnCluster(DescribeConfigs) : null),
        new RequestRule<ListOffsetsRequest>(ApiKey.ListOffsets)    // the extension field KeyLookup reads records
            .RequiresForEach(body => body.Topics, (_, _, topic) =>
                On(topic.Partitions.Exists(each => each.KeyLookup is not null) ? Read : Describe, topic.Name)),
        new RequestRule<OffsetForLeaderEpochRequest>(ApiKey.OffsetForLeaderEpoch)
            .RequiresForEach(body => body.Topics, (_, _, topic) => On(Describe, topic.Topic)),
        new RequestRule<DeleteRecordsRequest>(ApiKey.DeleteRecords)
            .RequiresForEach(body => body.Topics, (_, _, topic) => On(Delete, topic.Name)),
    ];

    private static readonly RequestRule[] TopicRules =
    [
        new RequestRule<MetadataRequest>(ApiKey.Metadata)
            .RequiresForEach(body => body.Topics, (node, body, topic) => NameOf(node, topic.Name, topic.TopicId) is not { } name ? null
                : body.AllowAutoTopicCreation && node.AutoCreate && node.Metadata.Current.Topic(name) is null
                    && TrashNames.TopicIdOf(name) is null
                ? new RequiredPermission(Create, Topic, name, OrOnCluster: true)
                : On(Describe, name))
            .FiltersResponse(
                (MetadataResponse response) => response.Topics, topic => On(Describe, topic.ErrorCode == 0 ? topic.Name : null)),
        new RequestRule<DescribeTopicPartitionsRequest>(ApiKey.DescribeTopicPartitions)
            .RequiresForEach(body => body.Topics, (_, _, topic) => On(Describe, topic.Name))
            .FiltersResponse(
                (DescribeTopicPartitionsResponse response) => response.Topics,
                topic => On(Describe, topic.ErrorCode == 0 ? topic.Name : null)),
        new RequestRule<CreateTopicsRequest>(ApiKey.CreateTopics)
            .RequiresForEach(body => body.Topics, (_, _, topic) => new RequiredPermission(Create, Topic, topic.Name, OrOnCluster: true)),
        new RequestRule<DeleteTopicsRequest>(ApiKey.DeleteTopics)
            .RequiresForEach(body => body.TopicNames, (_, _, name) => On(Delete, name))
            .RequiresForEach(body => body.Topics, (node, _, topic) => On(Delete, node, topic.Name, topic.TopicId)),
        new RequestRule<CreatePartitionsRequest>(ApiKey.CreatePartitions)
            .RequiresForEach(body => body.Topics, (_, _, topic) => On(Alter, topic.Name)),
        new RequestRule<DescribeConfigsRequest>(ApiKey.DescribeConfigs)
            .RequiresForEach(body => body.Resources, (_, _, each) => OnConfig(DescribeConfigs, each.ResourceType, each.ResourceName)),
        new RequestRule<AlterConfigsRequest>(ApiKey.AlterConfigs)
            .RequiresForEach(body => body.Resources, (_, _, each) => OnConfig(AlterConfigs, each.ResourceType, each.ResourceName)),
        new RequestRule<IncrementalAlterConfigsRequest>(ApiKey.IncrementalAlterConfigs)
            .RequiresForEach(body => body.Resources, (_, _, each) => OnConfig(AlterConfigs, each.ResourceType, each.ResourceName)),
        new RequestRule<DescribeProducersRequest>(ApiKey.DescribeProducers)
            .RequiresForEach(body => body.Topics, (_, _, topic) => On(Read, topic.Name)),
    ];

    private static readonly RequestRule[] GroupRules =
    [
        new RequestRule<FindCoordinatorRequest>(ApiKey.FindCoordinator)
            .ForEntireRequest(body => body.CoordinatorKeys.Count == 0 ? OfCoordinator(body, body.Key) : null)
            .RequiresForEach(body => body.CoordinatorKeys, (_, body, key) => OfCoordinator(body, key)),
        OnGroup<JoinGroupRequest>(ApiKey.JoinGroup, Read, body => body.GroupId),
        OnGroup<SyncGroupRequest>(ApiKey.SyncGroup, Read, body => body.GroupId),
        OnGroup<HeartbeatRequest>(ApiKey.Heartbeat, Read, body => body.GroupId),
        OnGroup<LeaveGroupRequest>(ApiKey.LeaveGroup, Read, body => body.GroupId),
        OnGroup<ConsumerGroupHeartbeatRequest>(ApiKey.ConsumerGroupHeartbeat, Read, body => body.GroupId)
            .Requires(
                (_, permissions, body) => (body.SubscribedTopicNames ?? []).Select(name => new RequiredPermission(Describe, Topic, name))
                    .Cast<RequiredPermission?>().FirstOrDefault(need => !need!.Value.IsSatisfied(permissions))),
        OnGroup<OffsetCommitRequest>(ApiKey.OffsetCommit, Read, body => body.GroupId)
            .RequiresForEach(body => body.Topics, (node, _, topic) => On(Read, node, topic.Name, topic.TopicId)),
        new RequestRule<OffsetFetchRequest>(ApiKey.OffsetFetch)
            .ForEntireRequest(body => body.Groups.Count == 0 ? new RequiredPermission(Describe, Group, body.GroupId) : null)
            .RequiresForEach(body => body.Topics, (_, _, topic) => On(Describe, topic.Name))
            .RequiresForEach(body => body.Groups, (_, _, group) => new RequiredPermission(Describe, Group, group.GroupId))
            .FiltersResponse((OffsetFetchResponse response) => response.Topics, topic => On(Describe, topic.Name))
            .RedactsResponse<OffsetFetchResponse>(HideOffsets),
        OnGroup<OffsetDeleteRequest>(ApiKey.OffsetDelete, Delete, body => body.GroupId)
            .RequiresForEach(body => body.Topics, (_, _, topic) => On(Read, topic.Name)),
        new RequestRule<DescribeGroupsRequest>(ApiKey.DescribeGroups)
            .RequiresForEach(body => body.Groups, (_, _, group) => new RequiredPermission(Describe, Group, group)),
        new RequestRule<ConsumerGroupDescribeRequest>(ApiKey.ConsumerGroupDescribe)
            .RequiresForEach(body => body.GroupIds, (_, _, group) => new RequiredPermission(Describe, Group, group))
            .RedactsResponse<ConsumerGroupDescribeResponse>(HideMembers),
        new RequestRule<ListGroupsRequest>(ApiKey.ListGroups).FiltersResponse(
            (ListGroupsResponse response) => response.Groups,
            group => new RequiredPermission(Describe, Group, group.GroupId, OrOnCluster: true)),
        new RequestRule<DeleteGroupsRequest>(ApiKey.DeleteGroups)
            .RequiresForEach(body => body.GroupsNames, (_, _, group) => new RequiredPermission(Delete, Group, group)),
    ];

    // Where a request need not name its topics, its handler authorizes them.
    private static readonly RequestRule[] ShareGroupRules =
    [
        OnGroup<ShareGroupHeartbeatRequest>(ApiKey.ShareGroupHeartbeat, Read, body => body.GroupId)
            .Requires(
                (_, permissions, body) =>
                    On(Describe, body.SubscribedTopicNames?.Find(name => !permissions.Allows(Describe, Topic, name)))),
        OnGroup<ShareFetchRequest>(ApiKey.ShareFetch, Read, body => body.GroupId ?? ""),
        OnGroup<ShareAcknowledgeRequest>(ApiKey.ShareAcknowledge, Read, body => body.GroupId ?? ""),
        new RequestRule<ShareGroupDescribeRequest>(ApiKey.ShareGroupDescribe)
            .RequiresForEach(body => body.GroupIds, (_, _, group) => new RequiredPermission(Describe, Group, group)),
        new RequestRule<DescribeShareGroupOffsetsRequest>(ApiKey.DescribeShareGroupOffsets)
            .RequiresForEach(body => body.Groups, (_, _, group) => new RequiredPermission(Describe, Group, group.GroupId)),
        OnGroup<AlterShareGroupOffsetsRequest>(ApiKey.AlterShareGroupOffsets, Read, body => body.GroupId)
            .RequiresForEach(body => body.Topics, (_, _, topic) => On(Read, topic.TopicName)),
        OnGroup<DeleteShareGroupOffsetsRequest>(ApiKey.DeleteShareGroupOffsets, Delete, body => body.GroupId)
            .RequiresForEach(body => body.Topics, (_, _, topic) => On(Read, topic.TopicName)),
    ];

    // Write permission on any topic implies idempotent writes.
    private static readonly RequestRule[] TransactionRules =
    [
        new RequestRule<InitProducerIdRequest>(ApiKey.InitProducerId)
            .ForEntireRequest(body => body.TransactionalId is { } id ? new RequiredPermission(Write, TransactionalId, id) : null)
            .Requires(
                (_, permissions, body) => body.TransactionalId is null && RequiredPermission.OnCluster(IdempotentWrite) is var need
                    && !need.IsSatisfied(permissions) && !permissions.AllowsSome(Write, Topic) ? need : null),
        OnTransaction<AddPartitionsToTxnRequest>(ApiKey.AddPartitionsToTxn, body => body.V3AndBelowTransactionalId)
            .RequiresForEach(body => body.V3AndBelowTopics, (_, _, topic) => On(Write, topic.Name)),
        OnTransaction<AddOffsetsToTxnRequest>(ApiKey.AddOffsetsToTxn, body => body.TransactionalId)
            .ForEntireRequest(body => new RequiredPermission(Read, Group, body.GroupId)),
        OnTransaction<EndTxnRequest>(ApiKey.EndTxn, body => body.TransactionalId),
        OnTransaction<TxnOffsetCommitRequest>(ApiKey.TxnOffsetCommit, body => body.TransactionalId)
            .ForEntireRequest(body => new RequiredPermission(Read, Group, body.GroupId))
            .RequiresForEach(body => body.Topics, (_, _, topic) => On(Read, topic.Name)),
        new RequestRule<DescribeTransactionsRequest>(ApiKey.DescribeTransactions)
            .RequiresForEach(body => body.TransactionalIds, (_, _, id) => new RequiredPermission(Describe, TransactionalId, id))
            .RedactsResponse<DescribeTransactionsResponse>(
                (_, permissions, _, response) => response.TransactionStates.ForEach(
                    each => each.Topics.RemoveAll(topic => !permissions.Allows(Describe, Topic, topic.Topic)))),
        new RequestRule<ListTransactionsRequest>(ApiKey.ListTransactions)
            .FiltersResponse(
                (ListTransactionsResponse response) => response.TransactionStates,
                each => new RequiredPermission(Describe, TransactionalId, each.TransactionalId)),
    ];

    private static readonly RequestRule[] ClusterRules =
    [
        Unrestricted<DescribeClusterRequest>(ApiKey.DescribeCluster),
        OnCluster<WriteTxnMarkersRequest>(ApiKey.WriteTxnMarkers, ClusterAction),
        OnCluster<DescribeLogDirsRequest>(ApiKey.DescribeLogDirs, Describe),
        OnCluster<ElectLeadersRequest>(ApiKey.ElectLeaders, Alter),
        OnCluster<AlterPartitionReassignmentsRequest>(ApiKey.AlterPartitionReassignments, Alter),
        OnCluster<ListPartitionReassignmentsRequest>(ApiKey.ListPartitionReassignments, Describe),
        OnCluster<DescribeQuorumRequest>(ApiKey.DescribeQuorum, Describe),
        OnCluster<UpdateFeaturesRequest>(ApiKey.UpdateFeatures, Alter),
        OnCluster<UnregisterBrokerRequest>(ApiKey.UnregisterBroker, Alter),
        OnCluster<ListClientMetricsResourcesRequest>(ApiKey.ListClientMetricsResources, DescribeConfigs),
        OnCluster<DescribeClientQuotasRequest>(ApiKey.DescribeClientQuotas, DescribeConfigs),
        OnCluster<AlterClientQuotasRequest>(ApiKey.AlterClientQuotas, AlterConfigs),
        OnCluster<DescribeUserScramCredentialsRequest>(ApiKey.DescribeUserScramCredentials, Describe)
            .ForEntireRequest(body => body.IncludeVerifiers ? RequiredPermission.OnCluster(Alter) : null),
        OnCluster<AlterUserScramCredentialsRequest>(ApiKey.AlterUserScramCredentials, Alter),
        OnCluster<DescribeAclsRequest>(ApiKey.DescribeAcls, Describe),
        OnCluster<CreateAclsRequest>(ApiKey.CreateAcls, Alter),
        OnCluster<DeleteAclsRequest>(ApiKey.DeleteAcls, Alter),
    ];

    // The handlers of the two unrestricted requests filter their responses.
    private static readonly RequestRule[] ExtensionRules =
    [
        OnCluster<DescribeNodeMetricsRequest>(ApiKey.DescribeNodeMetrics, Describe),
        Unrestricted<DescribeNodeClientsRequest>(ApiKey.DescribeNodeClients),
        OnCluster<StartScrubRequest>(ApiKey.StartScrub, Alter),
        OnCluster<DescribeScrubRequest>(ApiKey.DescribeScrub, Alter),
        OnCluster<CancelScrubsRequest>(ApiKey.CancelScrubs, Alter),
        new RequestRule<RebalanceClusterRequest>(ApiKey.RebalanceCluster)
            .ForEntireRequest(body => RequiredPermission.OnCluster(body.IsDryRun ? Describe : Alter)),
        Unrestricted<ListTrashRequest>(ApiKey.ListTrash),
        new RequestRule<OpenTrashEntryRequest>(ApiKey.OpenTrashEntry).ForEntireRequest(body => OnTrashEntry(Read, body.Topic)),
        new RequestRule<ReadTrashEntryRequest>(ApiKey.ReadTrashEntry).ForEntireRequest(body => OnTrashEntry(Read, body.Topic)),
        new RequestRule<PurgeTrashEntryRequest>(ApiKey.PurgeTrashEntry).ForEntireRequest(body => OnTrashEntry(Delete, body.Topic)),
        new RequestRule<UndeleteTopicRequest>(ApiKey.UndeleteTopic)
            .ForEntireRequest(body => OnTrashEntry(Create, body.Topic, orOnCluster: true))
            .ForEntireRequest(body => OnTrashEntry(Read, body.Topic)),
        OnCluster<AcceptAlarmRequest>(ApiKey.AcceptAlarm, Alter),
        new RequestRule<DescribeTableRequest>(ApiKey.DescribeTable).ForEntireRequest(body => new(Read, Topic, body.Topic)),
        new RequestRule<ReadTableFileRequest>(ApiKey.ReadTableFile).ForEntireRequest(body => new(Read, Topic, body.Topic)),

        // A table's writer trusts the paths in its files, so a client that writes them can reach the files of other tables.
        OnCluster<WriteTableFileRequest>(ApiKey.WriteTableFile, Alter),
    ];

    private static readonly FrozenDictionary<ApiKey, RequestRule> ByKey =
        new[] { ConnectionRules, RecordRules, TopicRules, GroupRules, ShareGroupRules, TransactionRules, ClusterRules, ExtensionRules }
            .SelectMany(rules => rules).ToFrozenDictionary(rule => rule.Key);

    /// <exception cref="KeyNotFoundException">The API has no rule, so it is never served.</exception>
    public static RequestRule Of(ApiKey key) => ByKey[key];

    /// <summary>Denies the offsets of unauthorized topics that the client named, and omits the other unauthorized topics.</summary>
    private static void HideOffsets(NodeServices node, ClientPermissions permissions, OffsetFetchRequest body, OffsetFetchResponse response)
    {
        // The request may list a group twice.
        var named = body.Groups.SelectMany(group => group.Topics ?? [], (group, topic) => (group.GroupId, topic.Name)).ToHashSet();
        foreach (var group in response.Groups)
        {
            group.Topics.RemoveAll(topic => IsHidden(topic) && !named.Contains((group.GroupId, topic.Name)));
            foreach (var topic in group.Topics.Where(IsHidden))
            {
                topic.Partitions.ForEach(
                    partition => (partition.ErrorCode, partition.CommittedOffset, partition.Metadata) =
                        ((short)ErrorCode.TopicAuthorizationFailed, -1, ""));
            }
        }

        bool IsHidden(OffsetFetchResponse.OffsetFetchResponseTopics topic) =>
            On(Describe, node, topic.Name, topic.TopicId) is { } need && !need.IsSatisfied(permissions);
    }

    /// <summary>As in Kafka, denies a whole group if its members read topics that the client may not describe.</summary>
    private static void HideMembers(
        NodeServices node, ClientPermissions permissions, ConsumerGroupDescribeRequest body, ConsumerGroupDescribeResponse response)
    {
        foreach (var group in response.Groups.Where(
            group => group.Members.Exists(member => TopicsOf(member).Any(name => !permissions.Allows(Describe, Topic, name)))))
        {
            (group.ErrorCode, group.ErrorMessage) =
                ((short)ErrorCode.TopicAuthorizationFailed, "its members read topics that you may not describe");
            group.Members.Clear();
        }

        // A deleted topic has no name.
        static IEnumerable<string> TopicsOf(ConsumerGroupDescribeResponse.Member member) =>
            member.Assignment.TopicPartitions.Concat(member.TargetAssignment.TopicPartitions)
            .Select(topic => topic.TopicName).Where(name => name.Length > 0).Concat(member.SubscribedTopicNames);
    }

    private static RequestRule<T> Unrestricted<T>(ApiKey key)
        where T : class, IRequest => new(key);

    private static RequestRule<T> OnCluster<T>(ApiKey key, AccessOperation operation)
        where T : class, IRequest => new RequestRule<T>(key).ForEntireRequest(_ => RequiredPermission.OnCluster(operation));

    private static RequestRule<T> OnGroup<T>(ApiKey key, AccessOperation operation, Func<T, string> group)
        where T : class, IRequest =>
            new RequestRule<T>(key).ForEntireRequest(body => new RequiredPermission(operation, Group, group(body)));

    private static RequestRule<T> OnTransaction<T>(ApiKey key, Func<T, string> id)
        where T : class, IRequest =>
            new RequestRule<T>(key).ForEntireRequest(body => new RequiredPermission(Write, TransactionalId, id(body)));

    private static RequiredPermission? On(AccessOperation operation, string? topic) =>
        topic is null ? null : new RequiredPermission(operation, Topic, topic);

    private static RequiredPermission? On(AccessOperation operation, NodeServices node, string? topic, Guid id) =>
        On(operation, NameOf(node, topic, id)) is { } need ? need with { TopicId = id } : null;

    /// <summary>An entry without a topic concerns the cluster.</summary>
    private static RequiredPermission OnTrashEntry(AccessOperation operation, string topic, bool orOnCluster = false) =>
        topic.Length > 0 ? new RequiredPermission(operation, Topic, topic, orOnCluster) : RequiredPermission.OnCluster(Alter);

    private static RequiredPermission OnConfig(AccessOperation operation, sbyte type, string name) => type switch
    {
        TopicConfig => new RequiredPermission(operation, Topic, name),
        GroupConfig => new RequiredPermission(operation, Group, name),
        _ => RequiredPermission.OnCluster(operation),
    };

    private static RequiredPermission OfCoordinator(FindCoordinatorRequest body, string key) =>
        new(Describe, body.KeyType == TransactionCoordinator ? TransactionalId : Group, key);

    /// <summary>Resolves a topic ID if one is given. Returns null for an unknown ID, which the handler reports.</summary>
    private static string? NameOf(NodeServices node, string? name, Guid id) =>
        id == Guid.Empty ? name : node.Metadata.Current.Topic(id)?.Name;
}
