namespace ActorBroker.Connect.Capture;

/// <summary>The offsets that say what the snapshots of tables wait for. A measurement turns them into the status.</summary>
internal sealed class SnapshotWaits(SourceProgress progress, TimeProvider clock)
{
    private const int ListedMax = 5;
    private static readonly StateFamily<string?> Waits = new("waits ", StateFormat.Text);

    /// <summary>Shorter waits are normal under load, and during a migration.</summary>
    private static readonly TimeSpan ReportedWait = TimeSpan.FromSeconds(1);
    private readonly Dictionary<string, long> _since = [];

    /// <param name="others">Waits that the measurement has found itself.</param>
    /// <returns>Null if nothing waits.</returns>
    public static string? Read(StateView state, params IEnumerable<string> others)
    {
        var stored = state.EntriesOf(Waits).Select(each => each.Value);
        return string.Join("; ", others.Concat(stored.Order(StringComparer.Ordinal)).Take(ListedMax)) is [_, ..] text ? text : null;
    }

    /// <summary>Records that a table's snapshot cannot continue.</summary>
    /// <returns>Whether that has lasted long enough to <see cref="Report"/> it.</returns>
    public bool Wait(string table)
    {
        _since.TryAdd(table, clock.GetTimestamp());
        return clock.GetElapsedTime(_since[table]) >= ReportedWait;
    }

    /// <param name="what">Such as "process 4711, which has locked the table".</param>
    public void Report(string table, string what) => progress[Waits[table]] = $"the snapshot of {table} waits for {what}";

    public void End(string table)
    {
        if (_since.Remove(table)) progress[Waits[table]] = null;
    }

    /// <summary>Ends the waits of all tables but some.</summary>
    public void Retain(Func<string, bool> mayWait) => _since.Keys.Where(table => !mayWait(table)).ToList().ForEach(End);

    public void Clear() => progress.Retain(Waits, []);
}
