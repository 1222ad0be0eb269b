using ActorBroker.Connect.Running;

namespace ActorBroker.Connect.Capture;

/// <summary>A source that copies tables.</summary>
internal abstract class DatabaseSource<TSettings>(ConnectorContext context, TSettings settings) : BuiltInSource
    where TSettings : CaptureSettings
{
    internal sealed override SchemaEncoding? Schemas { get; } = settings.Format is { } format ? new(context.Client, format) : null;

    protected ConnectorContext Context => context;

    protected TSettings Settings => settings;

    internal sealed override bool DeletesMovedRows => true;

    internal sealed override IEnumerable<string> TablesIn(StateView state) => state.KeysOf(SnapshotPosition.All);

    internal sealed override bool IsOutbox(string table) => settings.Outbox is { } outbox
        && $".{table}".EndsWith($".{outbox.Replace("\"", "", StringComparison.Ordinal)}", StringComparison.OrdinalIgnoreCase);

    /// <summary>A table that is not captured now is read anyway when it returns.</summary>
    internal override void ScheduleSnapshot(StateEditor state, string table)
    {
        var position = state[SnapshotPosition.All[table]];
        if (position.Id == 0 || !(settings.SnapshotsFirst || settings.RepeatsSnapshots)) return;
        state[SnapshotPosition.All[table]] = position.Repeated() with { IsRepeated = true };
    }
}
