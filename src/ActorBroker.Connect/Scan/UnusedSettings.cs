using System.IO.Hashing;
using System.Text;
using ActorBroker.Connect.Capture;

namespace ActorBroker.Connect.Scan;

/// <summary>Refuses a key, cursor or range column that names no table or column, and so is misspelled. A migration must not stop a
/// running connector, so each setting is checked only while it is new.</summary>
internal static class UnusedSettings
{
    private static readonly StateEntry<string[]> Checked = new("checked settings", StateFormat.ListOf(' '));

    /// <param name="tables">By name; null for one that cannot be read, which has a problem of its own.</param>
    public static void Refuse(ScanSettings settings, Dictionary<string, ScannedTable?> tables, ChangeCapture capture)
    {
        var checks = Check(settings, tables)
            .Select(each => (Id: Convert.ToHexStringLower(XxHash32.Hash(Encoding.UTF8.GetBytes(each.Setting))), each.Problem)).ToList();
        var known = capture.Progress[Checked];
        if (checks.Find(each => each.Problem is not null && !known.Contains(each.Id)).Problem is { } problem)
        {
            throw new ConnectorException(problem);
        }

        capture.Progress[Checked] = [.. checks.Select(each => each.Id)];
    }

    private static IEnumerable<(string Setting, string? Problem)> Check(ScanSettings settings, Dictionary<string, ScannedTable?> tables)
    {
        (string Name, IReadOnlyDictionary<string, string> Entries, Func<ScannedTable, bool> IsUsed)[] sections =
        [
            ("key", settings.Keys, _ => true),
            ("cursor", settings.Cursors, table => table.Cursor is not null),
            ("range-column", settings.RangeColumns, table => table.Range is not null),
        ];
        foreach (var (section, (name, column)) in sections.SelectMany(each => each.Entries, (each, entry) => (each, entry)))
        {
            var (found, table) = tables.FirstOrDefault(each => each.Key.Equals(name, StringComparison.OrdinalIgnoreCase));
            var problem = found is null ? $"no scanned table: there are {MessageFormat.Shorten(string.Join(", ", tables.Keys), 300)}"
                : table is null || column == ScanSettings.NoColumn || section.IsUsed(table) ? null
                : $"{column}, but {found} has no such column";
            yield return ($"{section.Name}.{name}={column}", problem is null ? null : $"the setting {section.Name}.{name} names {problem}");
        }

        if (settings.DefaultCursor is not { } cursor) yield break;
        var isUsed = tables.Values.Any(table => table is null or { Cursor: not null });
        yield return ($"cursor={cursor}", isUsed ? null : $"the setting cursor names {cursor}, but no scanned table has that column");
    }
}
