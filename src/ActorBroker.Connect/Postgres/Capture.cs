namespace ActorBroker.Connect.Postgres;

/// <summary>The state that the components of one run of the source share.</summary>
internal sealed record Capture(
    SourceSettings Settings,
    Database Database,
    Slot Slot,
    Publication Publication,
    ChangeRecords Records,
    SourceProgress Progress,
    TimeProvider Clock)
{
    public void Add(in Change change) => Records.Add(Progress.Batch, change);

    /// <summary>The origin of snapshot rows at a WAL position.</summary>
    public ChangeOrigin SnapshotAt(ChangePosition position) => new(position, null, Clock.GetUtcNow().ToUnixTimeMilliseconds());

    /// <summary>Whether a table is read again when its columns change. An outbox would repeat its events.</summary>
    public bool RepeatsSnapshots(SourceTable table) => Settings.RepeatsSnapshots && !table.IsOutbox;
}
