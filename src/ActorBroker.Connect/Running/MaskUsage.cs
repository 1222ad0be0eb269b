namespace ActorBroker.Connect.Running;

/// <summary>The offsets about entries of <c>mask</c> that can name a field of a payload or of a flattened column. Only the records show
/// whether there is such a field.</summary>
internal static class MaskUsage
{
    /// <summary>Marks an entry that has named a column or a field, and so is no mistake once that is renamed or dropped.</summary>
    public const string MatchedPrefix = $"{SourceResources.LastingPrefix}mask ", Matched = "found";

    /// <summary>The source lists here the tables whose records can have the field, one on each line.</summary>
    public const string AwaitedPrefix = "awaited mask ", Outbox = "outbox";

    /// <summary>Marks an entry that such records have not matched.</summary>
    public const string MissedPrefix = "missed mask ";

    /// <summary>Call it after the transforms.</summary>
    public static void Record(FieldRules rules, SourceBatch batch, IReadOnlyDictionary<string, string> stored)
    {
        foreach (var entry in rules.Masked)
        {
            if (Read(AwaitedPrefix + entry) is not { } tables || Read(MatchedPrefix + entry) is not null) continue;
            if (rules.HasMatched(entry)) batch.Positions[MatchedPrefix + entry] = Matched;
            else if (Read(MissedPrefix + entry) is null && HasRows(batch, tables.Split('\n'))) batch.Positions[MissedPrefix + entry] = "1";
        }

        string? Read(string name) => batch.Positions.TryGetValue(name, out var value) ? value : stored.GetValueOrDefault(name);
    }

    public static IEnumerable<string> MissedIn(IReadOnlyDictionary<string, string> offsets) => offsets.Keys
        .Where(name => name.StartsWith(MissedPrefix, StringComparison.Ordinal)).Select(name => name[MissedPrefix.Length..])
        .Where(entry => offsets.ContainsKey(AwaitedPrefix + entry) && !offsets.ContainsKey(MatchedPrefix + entry))
        .Order(StringComparer.Ordinal);

    /// <returns>Null without entries.</returns>
    public static string? AlarmOf(List<string> entries, string finding) => entries is [] ? null
        : $"the setting mask names {string.Join(", ", entries)}, which {finding}, so that hides nothing: "
            + "correct or remove it, unless the field is still to come; records that are already published stay as they are";

    private static bool HasRows(SourceBatch batch, string[] tables) => Enumerable.Range(0, batch.Records.Count).Any(i =>
        !batch.Details[i].IsMetadata && batch.Records[i].Partition != SourceBatch.AllPartitions
        && tables.Contains(batch.Details[i].Table ?? Outbox));
}
