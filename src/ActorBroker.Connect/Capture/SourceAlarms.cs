using ActorBroker.Connect.Running;

namespace ActorBroker.Connect.Capture;

/// <summary>The <see cref="KnownLosses"/> of a source's tables.</summary>
internal sealed class SourceAlarms(string connector, ChangeRecords records, SourceProgress progress)
{
    /// <summary>Names the offset that lists what patterns select but the connector cannot capture.</summary>
    public const string Skipped = "skipped";

    /// <summary>Marks a dropped table whose loss has been raised, so that the user can accept it.</summary>
    private const string Gone = "gone ";

    /// <summary>Marks the name of a table that was the staging table of a swap, or is what the swap has displaced.</summary>
    private const string Scratch = "scratch ";

    private const string Keys = $"{KnownLosses.Prefix}keys ", Partition = $"{KnownLosses.Prefix}partition ";
    private const string Dropped = $"{KnownLosses.Prefix}dropped ", Route = $"{KnownLosses.Prefix}route ";
    private const int ListedMax = 10;

    /// <summary>The alarms about uncaptured tables and about settings that name no column, or null. The framework reports the
    /// losses.</summary>
    public static string? Read(IReadOnlyDictionary<string, string> offsets)
    {
        string?[] alarms =
            [offsets.GetValueOrDefault(Skipped), .. MaskEntries.AlarmsIn(offsets), offsets.GetValueOrDefault(FilterColumns.AlarmOffset)];
        return string.Join("; ", alarms.OfType<string>()) is [_, ..] text ? text : null;
    }

    /// <summary>The alarms about tables that the settings select, but the connector does not capture.</summary>
    public static IEnumerable<string> OfUncaptured(IReadOnlyDictionary<string, string> offsets) => offsets
        .Where(each => each.Key == Skipped || each.Key.StartsWith(Gone, StringComparison.Ordinal))
        .Select(each => each.Value);

    public void SetSkipped(IReadOnlyCollection<string> problems) =>
        progress[Skipped] = problems.Count == 0 ? null : $"not captured: {string.Join("; ", problems.Take(ListedMax))}";

    /// <param name="cause">One word. A table has one loss for each cause.</param>
    public void Raise(SourceTable table, string cause, string because) => Raise(table, cause, because,
        $"the copy of {table} may differ, because {because}: {Command(table)} truncates it and reads it again");

    /// <summary>The same for a cause that concerns every table. All get one text, which the status shows once.</summary>
    public void RaiseForAll(IEnumerable<SourceTable> tables, string cause, string because)
    {
        foreach (var table in tables)
        {
            var (all, pattern) = table.Schema.Length == 0 ? ("all tables", "*") : ($"{table.Schema}.*", $"{table.Schema}.*");
            Raise(table, cause, because, $"the copies of {all} may differ, because {because}: "
                + $"{KnownLosses.SnapshotCommand(connector, pattern)} truncates them and reads them again");
        }
    }

    /// <summary>The subject of this loss is no table, because no snapshot ends it.</summary>
    public void RaiseLostEvents(string because) => progress[KnownLosses.NameOf("events", "outbox")] ??=
        $"events of the outbox may be missing, because {because}: correct the cause, and insert them into the outbox again";

    /// <summary>Raises a loss if the table's topic has rows from before a reset. A first snapshot with a truncate event ends it.</summary>
    public void RaiseIfInherited(SourceTable table)
    {
        var name = WrittenTopics.InheritedPrefix + records.TopicOf(table);
        if (progress[name] is not null && !table.IsOutbox) RaiseForAll([table], "reset", "their topics have rows from before a reset");
        progress[name] = null;
    }

    public void RaiseStaleKeys(SourceTable table) => progress[Keys + table] =
        $"the keys of {table} have changed, or it left the publication for a while, so its sinks may keep old rows: "
        + $"{Command(table)} truncates and reads it again";

    public void RaiseDroppedPartition(SourceTable table) => progress[Partition + table] =
        $"a partition of {table} was dropped, detached or truncated, and its sinks keep the rows: {Command(table)} removes them, "
        + "and the setting dropped-partitions=keep accepts them";

    public void RaiseAttachedPartition(SourceTable table) =>
        Raise(table, "attached", $"a partition with rows was attached to {table}, and its topic lacks them");

    public void RaiseUnknownRoute(SourceTable table) => progress[Route + table] ??=
        $"an update of {table} lacks the old value of its route's field, so the row may remain in another topic: "
        + $"run `{records.Dialect.FullBeforeImageStatement(table)}`, and then {Command(table)}, which removes such rows; "
        + "if the field never changes, set moved-rows=keep";

    /// <summary>Whether a requested snapshot must begin with a truncate event.</summary>
    public bool HasLoss(SourceTable table) => LossesOf(table).Exists(name => !KnownLosses.IsHeld(name));

    public bool HasDroppedPartition(SourceTable table) => progress[Partition + table] is not null;

    public void ClearDroppedPartition(SourceTable table) => progress[Partition + table] = null;

    /// <summary>A job that swaps tables removes the staging table's name and the displaced table, so neither is a loss.</summary>
    /// <param name="isScratch">False when a new table takes the name.</param>
    public void SetScratch(string table, bool isScratch) => progress[Scratch + table] = isScratch ? "true" : null;

    public bool IsScratch(string table) => progress[Scratch + table] is not null;

    /// <summary>Call it after a truncate event that a snapshot follows, or if the table's next record is sure to be one.</summary>
    public void Clear(SourceTable table)
    {
        LossesOf(table).ForEach(name => progress[name] = null);

        // SourceRun sets this offset directly in the batches, so SourceProgress may not have it.
        progress.Batch.Positions[SourceRun.RejectionAlarmOf(records.TopicOf(table))] = null;
    }

    /// <summary>Raises a loss for each table that the settings still select but that was dropped or renamed. Ends the other losses of
    /// tables that are no longer captured, because such a table returns with a truncate event.</summary>
    public void Retain(SourceTable[] captured, IReadOnlyList<string> dropped)
    {
        Array.ForEach(captured, RaiseIfInherited);
        var retired = progress.NamesAfter(SnapshotPosition.Prefix).Except(captured.Select(table => $"{table}"))
            .Where(name => SnapshotPosition.Parse(progress[SnapshotPosition.Prefix + name]).Id == 0)
            .SelectMany(name => (string[])[name, records.TopicOf(name)]).ToHashSet();
        foreach (var name in LossesOf(retired.Contains).Where(name => !name.StartsWith(Dropped, StringComparison.Ordinal)))
        {
            progress[name] = null;
        }

        if (!records.MovesRowsBetweenTopics) progress.Retain(Route, []);
        dropped = [.. dropped.Where(name => !IsScratch(name))];
        progress.Retain(Dropped, dropped);
        progress.Retain(Gone, dropped);
        foreach (var name in dropped.Where(name => progress[Gone + name] is null))
        {
            progress[Gone + name] = progress[Dropped + name] = $"{name} was dropped or renamed, and its topic and sinks keep the rows: "
                + "add it to exclude-tables to accept that";
        }
    }

    public string Command(SourceTable table) => KnownLosses.SnapshotCommand(connector, $"{table}");

    private void Raise(SourceTable table, string cause, string because, string alarm)
    {
        if (table.IsOutbox) RaiseLostEvents(because);
        else progress[KnownLosses.NameOf(cause, $"{table}")] ??= alarm;
    }

    private List<string> LossesOf(SourceTable table)
    {
        var topic = records.TopicOf(table);
        return LossesOf(subject => subject == table.ToString() || subject == topic);
    }

    private List<string> LossesOf(Func<string, bool> isSubject) =>
        [.. progress.Losses.Where(name => isSubject(KnownLosses.SubjectOf(name)))];
}
