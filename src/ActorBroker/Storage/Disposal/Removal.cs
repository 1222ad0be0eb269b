namespace ActorBroker.Storage.Disposal;

/// <summary>What the metadata has recorded about a topic ID.</summary>
internal enum TopicFate
{
    /// <summary>Nothing. The topic may be newer than the metadata, or belong to another cluster.</summary>
    Unknown,
    Exists,

    /// <summary>It is deleted, and can still be restored.</summary>
    Trashed,
    Deleted,
}

/// <summary>Why records are removed. The <see cref="DisposalTable"/> decides from it what happens to them.</summary>
internal enum Removal
{
    /// <summary>The metadata does not assign the directory's replica to this node, or replaces it with a new one.</summary>
    Unassigned,

    /// <summary>The directory seems to hold no intact record. A wrong file elsewhere, such as an older journal, can make it so.</summary>
    Unusable,

    /// <summary>The directory is an old copy, which may have records whose tombstones the leader has removed.</summary>
    Outdated,

    /// <summary>The directory belongs to no partition that the metadata knows.</summary>
    Unknown,

    /// <summary>The metadata records the deletion of the objects' topic.</summary>
    TopicDeleted,

    /// <summary>The partition's committed manifest no longer lists the objects.</summary>
    LeftManifest,

    /// <summary>The leader lacks records that this process has never seen committed.</summary>
    UncommittedTail,

    /// <summary>The leader lacks records that were written before the log was opened, and so may have been committed.</summary>
    RecoveredTail,

    /// <summary>A <see cref="RecoveredTail"/> of a log that kept no note of its commit offset.</summary>
    UntrackedTail,

    /// <summary>The leader lacks records that this replica knows to be committed.</summary>
    CommittedTail,
}

/// <summary>The decisions in the committed metadata. Any thread.</summary>
internal interface IDeletionDecisions
{
    TopicFate FateOf(Guid topicId);

    /// <summary>Null unless the topic exists or is in the trash.</summary>
    string? NameOf(Guid topicId);

    bool IsHidden(Guid topicId);

    /// <summary>Whether one of the partition's replicas is being replaced by an empty one on the same node.</summary>
    bool IsRebuilding(Guid topicId, int partition);

    /// <summary>The ID of the topic's entry in the trash; null if it has none.</summary>
    string? TrashIdOf(Guid topicId);

    /// <summary>The topic's settings before its retention was shortened; null if it has no entry in the trash.</summary>
    IReadOnlyDictionary<string, string>? TrashedConfigsOf(Guid topicId);
}
