namespace ActorBroker;

/// <summary>The names that the trash's requests and a node's notices carry.</summary>
internal static class TrashNames
{
    /// <summary>What a node's trash does with an entry. <c>Open</c> begins a restore: it describes the node's copies.</summary>
    public const sbyte Open = 1, Read = 2, Purge = 3;

    /// <summary>The kinds of entries that the metadata records.</summary>
    public const string Deleted = "deleted", Retention = "retention";

    /// <summary>The kind of an entry that one node has made by itself, and that expires without an alarm.</summary>
    public const string Tail = "tail";

    /// <summary>The kinds of entries that come with an alarm. A purge ends it.</summary>
    public const string SetAside = AlarmKinds.SetAside, Rollback = AlarmKinds.Rollback, UnknownObjects = AlarmKinds.UnknownObjects,
        PossibleLoss = AlarmKinds.PossibleLoss, UncheckedRecords = AlarmKinds.UncheckedRecords;

    /// <summary>The kinds of notices that are no entries.</summary>
    public const string SettingsDiffer = "settings-differ", RestoreUnfinished = "restore-unfinished";

    /// <summary>Begins the names of the topics that <c>actorbroker bench</c> deletes after a run. They bypass the trash. The name marks
    /// them, because a benchmark sends the same requests to every broker.</summary>
    public const string TemporaryTopicPrefix = "bench-temporary-";

    private const string TokenPrefix = InternalNames.Prefix + "trash/";

    /// <summary>No topic that a client creates has this character in its name.</summary>
    private const char HiddenMark = '~';

    /// <summary>What a deleted topic is called while it is hidden. This is also the ID of its entry.</summary>
    public static string HiddenNameOf(string topic, Guid topicId) => $"{topic}{HiddenMark}{topicId:N}";

    public static bool IsHiddenName(string name) => name.Contains(HiddenMark, StringComparison.Ordinal);

    /// <summary>The name that a hidden topic had before its deletion. Any other name is returned as it is.</summary>
    public static string OwnNameOf(string name) =>
        name.IndexOf(HiddenMark, StringComparison.Ordinal) is >= 0 and var at ? name[..at] : name;

    /// <summary>Null unless it is a hidden topic's name.</summary>
    public static Guid? TopicIdOf(string name) =>
        name.IndexOf(HiddenMark, StringComparison.Ordinal) is >= 0 and var at && Guid.TryParseExact(name.AsSpan(at + 1), "N", out var id)
            ? id
            : null;

    /// <summary>The <see cref="LinkNames.Source"/> of a topic while an entry is restored into it. Producers retry meanwhile.</summary>
    public static string TokenOf(string entryId) => $"{TokenPrefix}{entryId}{LinkNames.PromotingSuffix}";

    /// <summary>The entry that a <see cref="LinkNames.Source"/> names; null if it names none.</summary>
    public static string? EntryOf(string? token) => token?.StartsWith(TokenPrefix, StringComparison.Ordinal) == true
        ? token[TokenPrefix.Length..].Replace(LinkNames.PromotingSuffix, "", StringComparison.Ordinal)
        : null;
}
