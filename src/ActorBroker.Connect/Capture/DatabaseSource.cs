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
}
