namespace ActorBroker.Connect.Capture;

/// <summary>A source that copies tables.</summary>
internal abstract class DatabaseSource : BuiltInSource
{
    internal sealed override bool DeletesMovedRows => true;

    internal sealed override IEnumerable<string> TablesIn(StateView state) => state.KeysOf(SnapshotPosition.All);
}
