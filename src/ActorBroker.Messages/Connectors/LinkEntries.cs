using static ActorBroker.Messages.Connectors.StateLifetime;

namespace ActorBroker.Messages.Connectors;

/// <summary>The entries of a cluster link, which are also its status. The owner of each gives it its type.</summary>
internal static class LinkEntries
{
    /// <summary>By topic, its progress, and the offsets that the source deleted before they were copied.</summary>
    public static readonly StateFamily<string?> Topics = Family("topic "), Skipped = Family("skipped ");

    /// <summary>By topic, how far it is audited. After a restore, that may cover offsets that are copied again.</summary>
    public static readonly StateFamily<string?> Audited = new("checked ", StateFormat.Text);

    /// <summary>By topic and group, the source's committed offsets as of the last copy.</summary>
    public static readonly StateFamily<string?> GroupOffsets = Family("offsets ");

    /// <summary>Whether the link has created an ACL or a quota, and what it could not copy.</summary>
    public static readonly StateFamily<string?> Acls = Family("acl "), Quotas = Family("quota "), Groups = Family("group "),
        Subjects = Family("schema ");

    /// <summary>The records that the run has copied, and the offset up to which the source's schemas are imported.</summary>
    public static readonly StateEntry<long?> Records = new("records", StateFormat.Number, UntilReset),
        Schemas = new("schemas", StateFormat.Number, UntilReset);

    /// <summary>The time of the last refresh.</summary>
    public static readonly StateEntry<string?> Updated = new("updated", StateFormat.Text, UntilReset);

    public static StoredState AfterRestore(StoredState state) => state.With(
        state.EndedByRestore(Topics, Skipped, Audited, GroupOffsets, Acls, Quotas, Groups, Subjects, Records, Schemas, Updated));

    private static StateFamily<string?> Family(string prefix) => new(prefix, StateFormat.Text, UntilReset);
}
