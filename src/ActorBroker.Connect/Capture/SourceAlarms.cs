using ActorBroker.Connect.Running;

namespace ActorBroker.Connect.Capture;

/// <summary>The <see cref="KnownLosses"/> of a source's tables.</summary>
internal sealed class SourceAlarms(string connector, ChangeRecords records, SourceProgress progress)
{
    private const int ListedMax = 10;

    /// <summary>The alarm about what patterns select but the connector cannot capture.</summary>
    private static readonly StateEntry<string?> Skipped = new("skipped", StateFormat.Text);

    /// <summary>The dropped tables whose loss has been raised, so that the user can accept it.</summary>
    private static readonly StateFamily<string?> Gone = new("gone ", StateFormat.Text);

    /// <summary>Whether a name is that of the staging table of a swap, or of what the swap has displaced.</summary>
    private static readonly StateFamily<bool> Scratch = new("scratch ", StateFormat.Flag);

    /// <summary>The alarm about uncaptured tables, or null. The framework reports the losses.</summary>
    public static string? Read(StateView state) => state[Skipped];

    /// <summary>The alarms about tables that the settings select, but the connector does not capture.</summary>
    public static IEnumerable<string> OfUncaptured(StateView state) =>
        state.EntriesOf(Gone).Select(each => each.Value).Prepend(state[Skipped]).OfType<string>();

    public void SetSkipped(IReadOnlyCollection<string> problems) =>
        progress[Skipped] = problems.Count == 0 ? null : $"not captured: {string.Join("; ", problems.Take(ListedMax))}";

    /// <summary>A table has one loss for each cause.</summary>
    public void Raise(SourceTable table, LossCause cause, string because) => Raise(table, cause, because,
        $"the copy of {table} may differ, because {because}: {Command(table)} truncates it and reads it again");

    /// <summary>The same for a cause that concerns every table. All get one text, which the status shows once.</summary>
    public void RaiseForAll(IEnumerable<SourceTable> tables, LossCause cause, string because)
    {
        foreach (var table in tables)
        {
            var (all, pattern) = table.Schema.Length == 0 ? ("all tables", "*") : ($"{table.Schema}.*", $"{table.Schema}.*");
            Raise(table, cause, because, $"the copies of {all} may differ, because {because}: "
                + $"{KnownLosses.SnapshotCommand(connector, pattern)} truncates them and reads them again");
        }
    }

    /// <summary>The subject of this loss is no table, because no snapshot ends it.</summary>
    public void RaiseLostEvents(string because) => progress[KnownLosses.Of(LossCause.Events, "outbox")] ??=
        $"events of the outbox may be missing, because {because}: correct the cause, and insert them into the outbox again";

    public void RaiseStaleKeys(SourceTable table) => progress[KnownLosses.Of(LossCause.Keys, $"{table}")] =
        $"the keys of {table} have changed, or it left the publication for a while, so its sinks may keep old rows: "
        + $"{Command(table)} truncates and reads it again";

    public void RaiseDroppedPartition(SourceTable table) => progress[KnownLosses.Of(LossCause.Partition, $"{table}")] =
        $"a partition of {table} was dropped, detached or truncated, and its sinks keep the rows: {Command(table)} removes them, "
        + "and the setting dropped-partitions=keep accepts them";

    public void RaiseAttachedPartition(SourceTable table) =>
        Raise(table, LossCause.Attached, $"a partition with rows was attached to {table}, and its topic lacks them");

    public void RaiseUnknownRoute(SourceTable table) => progress[KnownLosses.Of(LossCause.Route, $"{table}")] ??=
        $"an update of {table} lacks the old value of its route's field, so the row may remain in another topic: "
        + $"run `{records.Dialect.FullBeforeImageStatement(table)}`, and then {Command(table)}, which removes such rows; "
        + "if the field never changes, set moved-rows=keep";

    /// <summary>Whether a requested snapshot must begin with a truncate event.</summary>
    public bool HasLoss(SourceTable table) => LossesOf(table).Exists(loss => !loss.HoldsDeletes);

    public bool Has(IStateKey table, LossCause cause) => progress.Has(KnownLosses.Of(cause, $"{table}"));

    public void ClearDroppedPartition(SourceTable table) => progress[KnownLosses.Of(LossCause.Partition, $"{table}")] = null;

    /// <summary>A job that swaps tables removes the staging table's name and the displaced table, so neither is a loss.</summary>
    /// <param name="isScratch">False when a new table takes the name.</param>
    public void SetScratch(string table, bool isScratch) => progress[Scratch[table]] = isScratch;

    public bool IsScratch(string table) => progress[Scratch[table]];

    /// <summary>Call it after a truncate event that a snapshot follows, or if the table's next record is sure to be one.</summary>
    public void Clear(SourceTable table)
    {
        End(LossesOf(table));

        // SourceRun sets this offset directly in the batches, so SourceProgress may not have it.
        progress.Batch.Changes[SourceRun.RejectionAlarmOf(records.TopicOf(table))] = null;
    }

    /// <summary>Raises a loss for each table that the settings still select but that was dropped or renamed. Ends the other losses of
    /// tables that are no longer captured, because such a table returns with a truncate event.</summary>
    public void Retain(SourceTable[] captured, IReadOnlyList<string> dropped)
    {
        var retired = progress.KeysOf(SnapshotPosition.All).Except(captured.Select(table => $"{table}"))
            .Where(name => progress[SnapshotPosition.All[name]].Id == 0)
            .SelectMany(name => (string[])[name, records.TopicOf(name)]).ToHashSet();
        dropped = [.. dropped.Where(name => !IsScratch(name))];
        End(progress.Losses.Where(loss => loss.Is(LossCause.Dropped) ? !dropped.Contains(loss.Subject) : retired.Contains(loss.Subject)));
        if (!records.MovesRowsBetweenTopics) End(progress.Losses.Where(loss => loss.Is(LossCause.Route)));
        progress.Retain(Gone, dropped);
        foreach (var name in dropped.Where(name => !progress.Has(Gone[name])))
        {
            progress[Gone[name]] = progress[KnownLosses.Of(LossCause.Dropped, name)] =
                $"{name} was dropped or renamed, and its topic and sinks keep the rows: add it to exclude-tables to accept that";
        }
    }

    public string Command(SourceTable table) => KnownLosses.SnapshotCommand(connector, $"{table}");

    private void Raise(SourceTable table, LossCause cause, string because, string alarm)
    {
        if (table.IsOutbox) RaiseLostEvents(because);
        else progress[KnownLosses.Of(cause, $"{table}")] ??= alarm;
    }

    private List<Loss> LossesOf(SourceTable table)
    {
        var topic = records.TopicOf(table);
        return [.. progress.Losses.Where(loss => loss.Subject == table.ToString() || loss.Subject == topic)];
    }

    private void End(IEnumerable<Loss> losses) => losses.ToList().ForEach(loss => progress.Remove(KnownLosses.All[loss]));
}
