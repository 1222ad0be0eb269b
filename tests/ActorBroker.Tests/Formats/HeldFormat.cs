namespace ActorBroker.Tests.Formats;

/// <summary>What a cluster may write until its upgrade is finalized: only what release 1.5.0 reads.</summary>
internal static class HeldFormat
{
    public const int MetadataVersion = 13;

    /// <summary>Types, properties, constants and enum members that a <c>ClusterFeature</c> gates, as "Type" or "Type.Member". A JSON
    /// property has its stored name. The samples leave these unset, so the golden bytes still show that they are omitted.</summary>
    private static readonly string[] WrittenAfterFinalization =
    [
        "TopicSetting.table.retention.ms", "CheckpointKind.SharedLog", "CheckpointKind.SharedTail", "TopicCreated.HasDefaultFactor",
        "SessionEnded", "StoredCluster.EndedSessions",
    ];

    /// <summary>JSON properties that are written at once, because the held release skips them, and drops them when it writes.</summary>
    private static readonly string[] SkippedByHeldRelease =
    [
        "FileCheckpoint.content", "TableState.rewound-from", "TableState.erasures-applied-to", "TableState.last-erasures",
        "TableState.deleted-since-ms", "TableState.rewrite-before", "TableState.replaced", "KeyHistory.unique", "KeyHistory.deletes",
        "CheckpointKind.DiskProbe", "ClockRequest.KnownStamp", "ClockResponse.Stamp",
        "ConnectorStatus.earlier",
    ];

    public static bool Includes(Type type) => !WrittenAfterFinalization.Contains(type.Name);

    public static bool Includes(Type type, string member) =>
        !WrittenAfterFinalization.Concat(SkippedByHeldRelease).Contains($"{type.Name}.{member}");
}
