using ActorBroker.Connect.Running;

namespace ActorBroker.Connect.Capture;

/// <summary>Applies the setting <c>dropped-partitions</c> to rows that have left a table without a change in the log.</summary>
/// <remarks>The only repair is a truncate event and a snapshot, which also removes the rows of all partitions that were dropped earlier.
/// Many users keep those as history, so the default repairs only a copy that is known to have none.</remarks>
internal sealed class LostPartitions(ChangeCapture capture)
{
    /// <summary>By table, whether its copy may have rows of dropped partitions.</summary>
    private static readonly StateFamily<bool?> HasHistory = new("has-history ", StateFormat.OptionalFlag);

    private static readonly StateEntry<bool?> AllTables = HasHistory["*"];
    private readonly SourceProgress _progress = capture.Progress;

    private string Setting => capture.Settings.DroppedPartitions;

    /// <summary>Call it at the connector's first start. Nothing is known about the copies of a connector from before 1.5.0.</summary>
    public void OnFirstStart()
    {
        if (capture.Settings.SnapshotsFirst || _progress.KeysOf(WrittenTopics.Inherited) is []) _progress[AllTables] = false;
    }

    public void OnTruncateEvent(SourceTable table) => _progress[HasHistory[table]] = _progress[AllTables] == false ? null : false;

    /// <summary>A partition was truncated or exchanged, as nightly jobs do before they load it again.</summary>
    public void OnReloaded(SourceTable table)
    {
        var hasHistory = (_progress[HasHistory[table]] ?? _progress[AllTables]) != false;
        if (Setting == "auto" && !hasHistory && capture.RepeatsSnapshots(table)) capture.ReadAgain(table);
        else OnDropped(table);
    }

    /// <summary>A partition was dropped or detached.</summary>
    public void OnDropped(SourceTable table)
    {
        if (table.IsOutbox) return;
        _progress[HasHistory[table]] = true;
        if (Setting == "snapshot") capture.ReadAgain(table);
        else if (Setting != "keep") capture.Alarms.RaiseDroppedPartition(table);
    }

    /// <summary>An alarm ends when the setting now says what to do about its cause.</summary>
    public void ApplySetting(SourceTable table)
    {
        if (Setting == "keep") capture.Alarms.ClearDroppedPartition(table);
        var isScheduled = _progress[table] is { IsStale: true, IsDone: false };
        if (Setting == "snapshot" && capture.Alarms.Has(table, LossCause.Partition) && !isScheduled) capture.ReadAgain(table);
    }
}
