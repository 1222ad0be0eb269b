using ActorBroker.Connect.Capture;
using ActorBroker.Connect.Running;

namespace ActorBroker.Connect.MySql;

/// <summary>Watches the conditions under which the server changes rows without a trace in its binlog.</summary>
/// <remarks>Each has an alarm that no snapshot ends, because the next change is hidden too. When the condition goes away,
/// that alarm becomes a stored loss.</remarks>
internal sealed class HiddenChanges(MySqlCapture capture)
{
    private const string Prefix = "hidden ", CascadeAlarm = $"{Prefix}cascade ", FilterAlarm = $"{Prefix}binlog filters";
    private const int ListedMax = 5;
    private readonly BinlogProgress _progress = capture.Progress;
    private HashSet<string> _cascading = [];

    public static IEnumerable<string> AlarmsIn(IReadOnlyDictionary<string, string> offsets) => offsets.Keys
        .Where(name => name.StartsWith(Prefix, StringComparison.Ordinal)).Order(StringComparer.Ordinal).Take(ListedMax)
        .Select(name => offsets[name]);

    public bool CanAffect(SourceTable table) => _cascading.Contains($"{table}") || _progress[FilterAlarm] is not null;

    public bool HasCascadeAlarm(SourceTable table) => _progress[CascadeAlarm + table] is not null;

    /// <param name="cascading">The tables that have a foreign key with an action now.</param>
    public void Update(BinlogFilters filters, List<SourceTable> cascading)
    {
        // Version 1.3.0 stored these alarms under the names that losses have now.
        foreach (var name in _progress.NamesAfter(KnownLosses.Prefix).Where(name => name.Split(' ')[0] is "cascade" or "binlog"))
        {
            (_progress[Prefix + name], _progress[KnownLosses.Prefix + name]) = (_progress[KnownLosses.Prefix + name], null);
        }

        if (filters.Problem is null && _progress[FilterAlarm] is not null)
        {
            capture.Alarms.RaiseForAll(capture.Copied, "filter", "the server filtered its binlog for a while");
        }

        _progress[FilterAlarm] = filters.Problem;
        _cascading = [.. cascading.Where(HidesCascades).Select(table => $"{table}")];
        var accepts = capture.Settings.AcceptsCascades;
        var ended = _progress.NamesAfter(CascadeAlarm).Except(_cascading).Where(_ => !accepts);
        foreach (var table in ended.SelectMany(name => capture.Copied.Where(table => $"{table}" == name)))
        {
            capture.Alarms.Raise(table, "cascaded", "it had a foreign key with CASCADE or SET NULL, whose changes the server did not log");
        }

        _progress.Retain(CascadeAlarm, accepts ? [] : _cascading);
        cascading.ForEach(AddCascade);
    }

    /// <summary>The binlog can show a foreign key that the catalog no longer has.</summary>
    public void AddCascade(SourceTable table)
    {
        if (capture.Settings.AcceptsCascades || !HidesCascades(table)) return;
        _progress[CascadeAlarm + table] = $"{table} has a foreign key with CASCADE or SET NULL, whose changes the server does not log: "
            + $"{capture.Alarms.Command(table)} corrects the sinks, and the setting cascades=ignore accepts that";
    }

    private bool HidesCascades(SourceTable table) => !capture.Server.LogsCascades && !table.IsOutbox;
}
