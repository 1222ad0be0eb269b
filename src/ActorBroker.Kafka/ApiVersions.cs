using System.Collections.Frozen;
using ActorBroker.Kafka.Messages;

namespace ActorBroker.Kafka;

/// <summary>The supported versions of each API, and their header versions.</summary>
internal static class ApiVersions
{
    /// <summary>The Kafka APIs that a node serves and advertises. Do not raise the minimum versions, because clients detect features by
    /// them: librdkafka up to 2.11 disables compression unless Produce starts at 0, and disables consumer groups unless FindCoordinator
    /// starts at 0.</summary>
    public static readonly FrozenDictionary<ApiKey, (short Min, short Max)> Served = new Dictionary<ApiKey, (short, short)>
    {
        [ApiKey.Produce] = (0, 12),
        [ApiKey.Fetch] = (4, 17),
        [ApiKey.ListOffsets] = (1, 11),
        [ApiKey.Metadata] = (0, 13),
        [ApiKey.OffsetCommit] = (2, 10),
        [ApiKey.OffsetFetch] = (1, 10),
        [ApiKey.FindCoordinator] = (0, 6),
        [ApiKey.JoinGroup] = (0, 9),
        [ApiKey.Heartbeat] = (0, 4),
        [ApiKey.LeaveGroup] = (0, 5),
        [ApiKey.SyncGroup] = (0, 5),
        [ApiKey.DescribeGroups] = (0, 6),
        [ApiKey.ListGroups] = (0, 5),
        [ApiKey.SaslHandshake] = (0, 1),
        [ApiKey.ApiVersions] = (0, 4),
        [ApiKey.CreateTopics] = (0, 7),
        [ApiKey.DeleteTopics] = (0, 6),
        [ApiKey.DeleteRecords] = (0, 2),
        [ApiKey.InitProducerId] = (0, 5),
        [ApiKey.OffsetForLeaderEpoch] = (2, 4),
        [ApiKey.AddPartitionsToTxn] = (0, 3),
        [ApiKey.AddOffsetsToTxn] = (0, 4),
        [ApiKey.EndTxn] = (0, 5),
        [ApiKey.WriteTxnMarkers] = (0, 1),
        [ApiKey.TxnOffsetCommit] = (0, 5),
        [ApiKey.DescribeAcls] = (0, 3),
        [ApiKey.CreateAcls] = (0, 3),
        [ApiKey.DeleteAcls] = (0, 3),
        [ApiKey.DescribeLogDirs] = (0, 4),
        [ApiKey.DescribeConfigs] = (0, 4),
        [ApiKey.AlterConfigs] = (0, 2),
        [ApiKey.SaslAuthenticate] = (0, 2),
        [ApiKey.CreatePartitions] = (0, 3),
        [ApiKey.DeleteGroups] = (0, 2),
        [ApiKey.ElectLeaders] = (0, 2),
        [ApiKey.IncrementalAlterConfigs] = (0, 1),
        [ApiKey.AlterPartitionReassignments] = (0, 1),
        [ApiKey.ListPartitionReassignments] = (0, 0),
        [ApiKey.OffsetDelete] = (0, 0),
        [ApiKey.DescribeClientQuotas] = (0, 1),
        [ApiKey.AlterClientQuotas] = (0, 1),
        [ApiKey.DescribeUserScramCredentials] = (0, 0),
        [ApiKey.AlterUserScramCredentials] = (0, 0),
        [ApiKey.DescribeQuorum] = (0, 2),
        [ApiKey.UpdateFeatures] = (0, 2),
        [ApiKey.DescribeCluster] = (0, 2),
        [ApiKey.UnregisterBroker] = (0, 0),
        [ApiKey.DescribeProducers] = (0, 0),
        [ApiKey.DescribeTransactions] = (0, 0),
        [ApiKey.ListTransactions] = (0, 2),
        [ApiKey.ConsumerGroupHeartbeat] = (0, 1),
        [ApiKey.ConsumerGroupDescribe] = (0, 1),
        [ApiKey.ListClientMetricsResources] = (0, 1),    // Kafka 4.1 renamed it to ListConfigResources
        [ApiKey.DescribeTopicPartitions] = (0, 0),
        [ApiKey.ShareGroupHeartbeat] = (1, 1),
        [ApiKey.ShareGroupDescribe] = (1, 1),
        [ApiKey.ShareFetch] = (1, 2),
        [ApiKey.ShareAcknowledge] = (1, 2),
        [ApiKey.DescribeShareGroupOffsets] = (0, 1),
        [ApiKey.AlterShareGroupOffsets] = (0, 0),
        [ApiKey.DeleteShareGroupOffsets] = (0, 0),
    }.ToFrozenDictionary();

    /// <summary>Whether it is one of the client APIs that Kafka lacks. A node serves every known version of those.</summary>
    public static bool IsExtension(ApiKey key) => key is >= ApiKey.DescribeNodeMetrics and < ApiKey.PeerHello;

    /// <summary>The versions of a client API that a node serves.</summary>
    public static (short Min, short Max) ServedOf(ApiKey key) => IsExtension(key) ? Known(key)!.Value : Served[key];

    /// <summary>The versions that can be encoded and decoded; null for an unknown API.</summary>
    public static (short Min, short Max)? Known(ApiKey key) =>
        MessageTable.Versions(key) is { } versions ? (versions.Min, versions.Max) : null;

    /// <summary>True for versions with compact types and tagged fields (KIP-482).</summary>
    public static bool IsFlexible(ApiKey key, short version) =>
        MessageTable.Versions(key) is { } versions && version >= versions.FirstFlexible;

    public static short RequestHeaderVersion(ApiKey key, short version) => IsFlexible(key, version) ? (short)2 : (short)1;

    /// <summary>ApiVersions responses always use header version 0, because the client does not yet know the broker's versions
    /// (KIP-511).</summary>
    public static short ResponseHeaderVersion(ApiKey key, short version) =>
        key != ApiKey.ApiVersions && IsFlexible(key, version) ? (short)1 : (short)0;
}
