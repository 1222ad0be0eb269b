using ActorBroker.Connect.Capture;

namespace ActorBroker.Connect.MySql;

/// <summary>Reads a table again after changes that the binlog lacks.</summary>
/// <remarks>A repair begins with a truncate event, and the cause may recur many times a second. So a repair is always finished, and is
/// followed by a pause, during which the copies are whole.</remarks>
internal sealed class TableRepairs(MySqlCapture capture)
{
    private const int ListedMax = 5;

    /// <summary>A pause as a multiple of the repair before it. A long pause gets only the smaller factor.</summary>
    private const int PauseFactor = 100, LongPauseFactor = 10;
    private static readonly TimeSpan LongPause = TimeSpan.FromHours(1);

    /// <summary>By table, why it awaits a repair.</summary>
    private static readonly StateFamily<string?> Pending = new("outdated ", StateFormat.Text);
    private readonly BinlogProgress _progress = capture.Progress;
    private readonly Dictionary<TableName, long> _beganAt = [];
    private readonly Dictionary<TableName, (long Since, TimeSpan Length)> _pauses = [];

    /// <summary>Whether there is a request that <see cref="BeginDue"/> has not seen.</summary>
    public bool HasNews { get; private set; }

    public static IEnumerable<string> WaitsIn(StateView state) =>
        state.EntriesOf(Pending).Take(ListedMax).Select(each => $"{each.Key} waits to be read again, because {each.Value}");

    public bool IsPending(TableName table) => _progress.Has(Pending[table]);

    public void Request(SourceTable table, string why)
    {
        // A snapshot that has yet to write its truncate event will see this change.
        if (_progress[table] is { IsStale: true, IsDone: false } || _progress.Has(Pending[table])) return;
        (_progress[Pending[table]], HasNews) = (why, true);
    }

    /// <summary>Begins a repair that the operator has asked for, at once.</summary>
    public void BeginIfPending(SourceTable table)
    {
        if (!_progress.Has(Pending[table])) return;
        capture.ReadAgain(table);
        (_progress[Pending[table]], _beganAt[TableName.Of(table)]) = (null, capture.Clock.GetTimestamp());
    }

    /// <param name="tables">All captured ones. Any other returns with a truncate event.</param>
    public void BeginDue(SourceTable[] tables)
    {
        HasNews = false;
        EndFinished(tables);
        _progress.Retain(Pending, tables.Where(table => table.Id != 0).Select(table => $"{table}"));
        foreach (var table in tables.Where(table => _progress[table].IsDone && !IsPausing(TableName.Of(table)))) BeginIfPending(table);
    }

    /// <summary>Call it after each step of a snapshot.</summary>
    public void EndFinished(SourceTable[] tables)
    {
        foreach (var table in tables.Where(table => _beganAt.Count > 0 && _progress[table].IsDone))
        {
            if (!_beganAt.Remove(TableName.Of(table), out var beganAt)) continue;
            var took = capture.Clock.GetElapsedTime(beganAt);
            TimeSpan[] limits = [PauseFactor * took, LongPause + (LongPauseFactor * took)];
            _pauses[TableName.Of(table)] = (capture.Clock.GetTimestamp(), limits.Min());
        }
    }

    private bool IsPausing(TableName table) =>
        _pauses.TryGetValue(table, out var pause) && capture.Clock.GetElapsedTime(pause.Since) < pause.Length;
}
