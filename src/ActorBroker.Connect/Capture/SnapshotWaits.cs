namespace ActorBroker.Connect.Capture;

/// <summary>The offsets that say what the snapshots of tables wait for. A measurement turns them into the status.</summary>
internal sealed class SnapshotWaits(SourceProgress progress)
{
    private const int ListedMax = 5;
    private static readonly StateFamily<string?> Waits = new("waits ", StateFormat.Text);

    /// <param name="others">Waits that the measurement has found itself.</param>
    /// <returns>Null if nothing waits.</returns>
    public static string? Read(StateView state, params IEnumerable<string> others)
    {
        var stored = state.EntriesOf(Waits).Select(each => each.Value);
        return string.Join("; ", others.Concat(stored.Order(StringComparer.Ordinal)).Take(ListedMax)) is [_, ..] text ? text : null;
    }

    /// <param name="what">Such as "process 4711, which has locked the table". Null ends the wait.</param>
    public void Set(SourceTable table, string? what) =>
        progress[Waits[table]] = what is null ? null : $"the snapshot of {table} waits for {what}";

    public void Clear() => progress.Retain(Waits, []);
}
