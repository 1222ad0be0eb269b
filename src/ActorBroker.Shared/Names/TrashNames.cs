namespace ActorBroker;

/// <summary>The protocol values of the trash, which the tagged fields <c>Trash</c> and <c>Notices</c> of DescribeCluster carry.</summary>
internal static class TrashNames
{
    /// <summary>The actions. <c>Open</c> begins a restore: it describes one entry and the node's copies of it, and is audited.</summary>
    public const sbyte List = 0, Open = 1, Read = 2, Purge = 3;

    /// <summary>The kinds of entries that the metadata records.</summary>
    public const string Deleted = "deleted", Retention = "retention";

    /// <summary>The kinds of entries that one node has made by itself.</summary>
    public const string SetAside = "set-aside", Tail = "tail", Rollback = "rollback", UnknownObjects = "unknown-objects";

    /// <summary>The kind of an entry without data: a power failure may have taken a partition's last records.</summary>
    public const string PossibleLoss = "possible-loss";

    /// <summary>The kind of an entry without data: a topic has stored records without checking their conditions or schemas.</summary>
    public const string UncheckedRecords = "unchecked-records";

    /// <summary>The kinds of notices that are no entries.</summary>
    public const string SettingsDiffer = "settings-differ", RestoreUnfinished = "restore-unfinished";

    /// <summary>Begins the names of the topics that <c>actorbroker bench</c> deletes after a run. They bypass the trash. The name marks
    /// them, because a benchmark sends the same requests to every broker.</summary>
    public const string TemporaryTopicPrefix = "bench-temporary-";

    private const string TokenPrefix = InternalNames.Prefix + "trash/";

    /// <summary>The <see cref="LinkNames.Source"/> of a topic while an entry is restored into it. Producers retry meanwhile.</summary>
    public static string TokenOf(string entryId) => $"{TokenPrefix}{entryId}{LinkNames.PromotingSuffix}";

    /// <summary>The entry that a <see cref="LinkNames.Source"/> names; null if it names none.</summary>
    public static string? EntryOf(string? token) => token?.StartsWith(TokenPrefix, StringComparison.Ordinal) == true
        ? token[TokenPrefix.Length..].Replace(LinkNames.PromotingSuffix, "", StringComparison.Ordinal)
        : null;
}
