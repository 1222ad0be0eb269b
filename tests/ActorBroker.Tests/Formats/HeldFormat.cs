namespace ActorBroker.Tests.Formats;

/// <summary>What a cluster may write until its upgrade is finalized: only what release 1.3.0 reads, or 1.4.0 if the cluster has
/// that release's version.</summary>
internal static class HeldFormat
{
    public const int MetadataVersion = 11, PreviousVersion = 12;

    /// <summary>Types, properties, constants and enum members that a <c>ClusterFeature</c> gates, as "Type" or "Type.Member". A JSON
    /// property has its stored name. The samples leave these unset, so the golden bytes still show that they are omitted.</summary>
    private static readonly string[] WrittenFromVersion12 =
    [
        "NodeSettingsDeclared", "TopicsTrashed", "TrashPurged", "TrashOffsetsSaved", "TrashTrimmed", "StoredCluster.NodeSettings",
        "StoredCluster.DeletedTopics", "StoredCluster.Trash", "ReplicaState.Facts", "TermStarted.Facts", "CheckpointKind.Facts",
        "ControlType.AcceptedLoss", "CheckpointKind.Erased", "RemoteRoot.Erasure", "ConsumerGroupMemberMetadataValue.ReaderGroups",
    ];

    /// <summary>The same for the features of version 13, which neither release reads.</summary>
    private static readonly string[] WrittenFromVersion13 =
    [
        "TopicHidden", "TopicUndeleted", "TopicDeletion",
        "StoredTopic.Deletion", "StoredTopic.HasIdInFolders", "StoredTopic.LeaderEpochMin",
        "NodeStarted.FormerFolder", "NodeStarted.HasReturned", "ReplicaWithLostLog.FolderWithLog", "NodeRejected.ReplacedIncarnation",
        "ConnectorLag.waiting",
    ];

    public static bool Includes(Type type, int version) => Includes(type.Name, version);

    public static bool Includes(Type type, string member, int version) => Includes($"{type.Name}.{member}", version);

    private static bool Includes(string name, int version) =>
        !WrittenFromVersion13.Contains(name) && (version >= PreviousVersion || !WrittenFromVersion12.Contains(name));
}
