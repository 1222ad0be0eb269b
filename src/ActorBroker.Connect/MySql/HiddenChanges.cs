using ActorBroker.Connect.Capture;
using ActorBroker.Connect.Running;

namespace ActorBroker.Connect.MySql;

/// <summary>Watches the conditions under which the server changes rows without a trace in its binlog.</summary>
/// <remarks>Each has an alarm that no snapshot ends, because the next change is hidden too. When the condition goes away,
/// that alarm becomes a stored loss.</remarks>
internal sealed class HiddenChanges(MySqlCapture capture)
{
    private const int ListedMax = 5;
    private static readonly StateFamily<string?> Alarms = new("hidden ", StateFormat.Text), CascadeAlarms = Alarms.Within("cascade ");
    private static readonly StateEntry<string?> FilterAlarm = Alarms["binlog filters"];
    private readonly BinlogProgress _progress = capture.Progress;
    private HashSet<string> _cascading = [];

    public static IEnumerable<string?> AlarmsIn(StateView state) => state.EntriesOf(Alarms).Take(ListedMax).Select(each => each.Value);

    /// <summary>Release 1.3.0 stored these alarms as losses.</summary>
    public static void Migrate(StateEditor state, StateView old)
    {
        foreach (var (loss, text) in old.EntriesOf(KnownLosses.All).Where(each => each.Key.Cause is "cascade" or "binlog"))
        {
            (state[Alarms[$"{loss}"]], state[KnownLosses.All[loss]]) = (text, null);
        }
    }

    public bool CanAffect(SourceTable table) => _cascading.Contains($"{table}") || _progress.Has(FilterAlarm);

    public bool HasCascadeAlarm(SourceTable table) => _progress.Has(CascadeAlarms[table]);

    /// <param name="cascading">The tables that have a foreign key with an action now.</param>
    public void Update(BinlogFilters filters, List<SourceTable> cascading)
    {
        if (filters.Problem is null && _progress.Has(FilterAlarm))
        {
            capture.Alarms.RaiseForAll(capture.Copied, LossCause.Filter, "the server filtered its binlog for a while");
        }

        _progress[FilterAlarm] = filters.Problem;
        _cascading = [.. cascading.Where(HidesCascades).Select(table => $"{table}")];
        var accepts = capture.Settings.AcceptsCascades;
        var ended = _progress.KeysOf(CascadeAlarms).Except(_cascading).Where(_ => !accepts);
        foreach (var table in ended.SelectMany(name => capture.Copied.Where(table => $"{table}" == name)))
        {
            capture.Alarms.Raise(
                table, LossCause.Cascaded, "it had a foreign key with CASCADE or SET NULL, whose changes the server did not log");
        }

        _progress.Retain(CascadeAlarms, accepts ? [] : _cascading);
        cascading.ForEach(AddCascade);
    }

    /// <summary>The binlog can show a foreign key that the catalog no longer has.</summary>
    public void AddCascade(SourceTable table)
    {
        if (capture.Settings.AcceptsCascades || !HidesCascades(table)) return;
        _progress[CascadeAlarms[table]] = $"{table} has a foreign key with CASCADE or SET NULL, whose changes the server does not log: "
            + $"{capture.Alarms.Command(table)} corrects the sinks, and the setting cascades=ignore accepts that";
    }

    private bool HidesCascades(SourceTable table) => !capture.Server.LogsCascades && !table.IsOutbox;
}
