namespace ActorBroker.Connect.Running;

/// <summary>Whether an entry of <c>mask</c> has named a column or a field, and so is no mistake once that is renamed or dropped.</summary>
internal enum MaskMatch
{
    None,

    /// <summary>An earlier release gave its mark also to every name that could be a member of a flattened column.</summary>
    Presumed,
    Found,
}

/// <summary>The state about entries of <c>mask</c> that can name a field of a payload or of a flattened column. Only the records show
/// whether there is such a field.</summary>
internal static class MaskUsage
{
    public const string Outbox = "outbox";
    private const string Found = "found";

    public static readonly StateFamily<MaskMatch> Matches = SourceResources.Lasting.Within<MaskMatch>("mask ", new(
        text => text switch { null => MaskMatch.None, Found => MaskMatch.Found, _ => MaskMatch.Presumed },
        match => match == MaskMatch.Found ? Found : null));

    /// <summary>The tables whose records can have the field.</summary>
    public static readonly StateFamily<string[]> Awaited = new("awaited mask ", StateFormat.ListOf('\n'));

    /// <summary>Whether such records have not matched the entry.</summary>
    public static readonly StateFamily<bool> Missed = new("missed mask ", StateFormat.FlagOf("1"));

    /// <summary>Call it after the transforms.</summary>
    public static void Record(FieldRules rules, SourceBatch batch, StoredState stored)
    {
        if (rules.Masked.Count == 0) return;
        var state = stored.With(batch.Changes);
        foreach (var entry in rules.Masked.Where(entry => IsOpen(entry, state)))
        {
            if (rules.HasMatched(entry)) batch.Changes[Matches[entry]] = MaskMatch.Found;
            else if (!state[Missed[entry]] && HasRows(batch, state[Awaited[entry]])) batch.Changes[Missed[entry]] = true;
        }
    }

    public static IEnumerable<string> MissedIn(StateView state) =>
        state.KeysOf(Missed).Where(entry => IsOpen(entry, state)).Order(StringComparer.Ordinal);

    /// <returns>Null without entries.</returns>
    public static string? AlarmOf(List<string> entries, string finding) => entries is [] ? null
        : $"the setting mask names {string.Join(", ", entries)}, which {finding}, so that hides nothing: "
            + "correct or remove it, unless the field is still to come; records that are already published stay as they are";

    private static bool IsOpen(string entry, StateView state) => state.Has(Awaited[entry]) && !state.Has(Matches[entry]);

    private static bool HasRows(SourceBatch batch, string[] tables) => Enumerable.Range(0, batch.Records.Count).Any(i =>
        !batch.Details[i].IsMetadata && batch.Records[i].Partition != SourceBatch.AllPartitions
        && tables.Contains(batch.Details[i].Table ?? Outbox));
}
