using ActorBroker.Connect.Running;

namespace ActorBroker.Connect.MySql;

/// <summary>Watches the filters of the binlog, under which the server changes rows without a trace.</summary>
/// <remarks>No snapshot ends their alarm, because the next change is hidden too. When they are removed, it becomes a stored loss.</remarks>
internal sealed class HiddenChanges(MySqlCapture capture)
{
    public static readonly StateFamily<string?> Alarms = new("hidden ", StateFormat.Text);
    private static readonly StateEntry<string?> FilterAlarm = Alarms["binlog filters"];
    private readonly BinlogProgress _progress = capture.Progress;

    public bool IsFiltered => _progress.Has(FilterAlarm);

    public static string? AlarmIn(StateView state) => state[FilterAlarm];

    /// <summary>Release 1.3.0 stored these alarms as losses.</summary>
    public static void Migrate(StateEditor state, StateView old)
    {
        foreach (var (loss, text) in old.EntriesOf(KnownLosses.All).Where(each => each.Key.Cause is "cascade" or "binlog"))
        {
            (state[Alarms[$"{loss}"]], state[KnownLosses.All[loss]]) = (text, null);
        }
    }

    public void Update(BinlogFilters filters)
    {
        if (filters.Problem is null && _progress.Has(FilterAlarm))
        {
            capture.Alarms.RaiseForAll(capture.Copied, LossCause.Filter, "the server filtered its binlog for a while");
        }

        _progress[FilterAlarm] = filters.Problem;
    }
}
