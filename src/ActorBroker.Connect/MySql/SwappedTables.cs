using ActorBroker.Connect.Capture;

namespace ActorBroker.Connect.MySql;

/// <summary>Recognizes a job that gives a published table's name to a staging table. The staging table's name and the displaced table
/// disappear without being losses.</summary>
internal sealed class SwappedTables(MySqlCapture capture)
{
    /// <summary>By table, its new name, until another table takes the earlier one.</summary>
    private static readonly StateFamily<string?> Renamed = new("renamed ", StateFormat.Text);
    private readonly BinlogProgress _progress = capture.Progress;
    private readonly SourceAlarms _alarms = capture.Alarms;

    /// <param name="nameOf">Gives the name under which the offsets know a table.</param>
    public void Follow(LoggedStatement statement, Func<TableName, string> nameOf)
    {
        if (statement.Created is { } created) TakeName(nameOf(created), isScratch: false);
        if (statement.Exchanged is { } staging) Mark(nameOf(staging));
        var renames = statement.Renames.Where(each => each.To is not null)
            .Select(each => (From: nameOf(each.From), To: nameOf(each.To!.Value))).ToList();
        var lasting = renames.Select(each => each.To).Where(name => IsPublished(name) && !_alarms.IsScratch(name)).ToHashSet();
        foreach (var (from, to) in renames)
        {
            var staysScratch = _alarms.IsScratch(from) && _alarms.IsScratch(to);
            if (lasting.Contains(to) && !staysScratch)
            {
                Mark(from);
                if (_progress[Renamed[to]] is { } displaced) Mark(displaced);
            }
            else if (IsPublished(from) && !staysScratch)
            {
                _progress[Renamed[from]] = to;
            }

            TakeName(to, staysScratch);
        }
    }

    private bool IsPublished(string table) => _progress[SnapshotPosition.All[table]].Shape.Length > 0;

    private void TakeName(string table, bool isScratch)
    {
        _alarms.SetScratch(table, isScratch);
        _progress[Renamed[table]] = null;
    }

    private void Mark(string table)
    {
        if (TableName.AllOf(table).Any(capture.Settings.IsSelected)) _alarms.SetScratch(table, true);
        _progress[Renamed[table]] = null;
    }
}
