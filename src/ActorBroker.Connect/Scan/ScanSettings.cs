using ActorBroker.Connect.Capture;
using ActorBroker.Connect.Running;

namespace ActorBroker.Connect.Scan;

/// <summary>The settings of a scan source, which docs/connectors/scan.md describes.</summary>
internal sealed class ScanSettings : CaptureSettings
{
    /// <summary>As the column of a cursor or of ranges, turns that feature off for a table.</summary>
    public const string NoColumn = "none";

    private const int RangeRowsMax = 10_000, RangesPerSecond = 10;
    private static readonly TimeSpan IntervalMin = TimeSpan.FromMilliseconds(100), IntervalMax = TimeSpan.FromDays(7);
    private readonly Transforms _transforms;

    public ScanSettings(ConnectorSettings settings)
        : base(settings, settings.Section("query").Count == 0 ? "orders,items or 'sales.*'" : null)
    {
        _transforms = new(settings);
        Queries = settings.Section("query");
        (DefaultKey, Keys) = (settings.List("key"), settings.Section("key"));
        (DefaultCursor, Cursors) = (settings.OptionalText("cursor"), settings.Section("cursor"));
        RangeColumns = settings.Section("range-column");
        Interval = settings.Duration("interval", TimeSpan.FromSeconds(10), IntervalMin, IntervalMax);
        FullScanInterval = settings.Duration("full-scan-interval", TimeSpan.Zero, TimeSpan.Zero, IntervalMax);
        CursorOverlap = settings.Duration("cursor-overlap", TimeSpan.FromSeconds(10), TimeSpan.Zero, TimeSpan.FromHours(1));
        RowsPerSecond = settings.Count("rows-per-second", 200_000, 1, 100_000_000);
        DeletesMaxPercent = settings.Count("deletes-max-percent", 50, 0, 100);
        Filter = settings.OptionalText(RecordFilter.Setting);
        RefuseLogSettings(settings);
    }

    public FieldRules Rules => _transforms.Rules;

    /// <summary>By the name that their topics get.</summary>
    public IReadOnlyDictionary<string, string> Queries { get; }

    /// <summary>The key of the tables that have no primary key.</summary>
    public IReadOnlyList<string> DefaultKey { get; }

    public IReadOnlyDictionary<string, string> Keys { get; }

    /// <summary>The cursor of the tables that have such a column.</summary>
    public string? DefaultCursor { get; }

    public IReadOnlyDictionary<string, string> Cursors { get; }

    public IReadOnlyDictionary<string, string> RangeColumns { get; }

    /// <summary>The time between the polls of a table's cursor, or else between its scans.</summary>
    public TimeSpan Interval { get; }

    /// <summary>The time between the scans of a table with a cursor. Zero derives it from the time that a scan takes.</summary>
    public TimeSpan FullScanInterval { get; }

    public TimeSpan CursorOverlap { get; }

    public int RowsPerSecond { get; }

    public int DeletesMaxPercent { get; }

    public string? Filter { get; }

    /// <summary>The rows of one statement. They are few enough that the throttle's pauses hardly delay a cursor.</summary>
    public int RangeRows => Math.Clamp(Math.Min(RowsPerSecond / RangesPerSecond, ChunkRows), 1, RangeRowsMax);

    /// <summary>Finds a table's entry in a section, also if it is written in another case.</summary>
    public static string? EntryOf(IReadOnlyDictionary<string, string> section, string table) => section.GetValueOrDefault(table)
        ?? section.FirstOrDefault(each => each.Key.Equals(table, StringComparison.OrdinalIgnoreCase)).Value;

    /// <summary>Whether <c>pick</c> keeps a column, or some of its members.</summary>
    public bool IsPublished(string column) => Rules.IsPicked(column) || Rules.Picked.Any(name => Rules.CanBeMember(name, column));

    /// <inheritdoc cref="Transforms.SelectsBy"/>
    public bool SelectsBy(string topic, string column) => _transforms.SelectsBy(topic, column);

    public string RoutePatternOf(string topic) => _transforms.RoutePatternOf(topic);

    private void RefuseLogSettings(ConnectorSettings settings)
    {
        if (Outbox is not null) throw settings.Wrong("outbox", "is not available for a scan, which misses events that are deleted soon");
        if (WritesTransactions) throw settings.Wrong("transactions", "is not available for a scan, which sees no transaction boundaries");
        if (!SnapshotsFirst || !RepeatsSnapshots)
        {
            throw settings.Wrong(
                SnapshotsFirst ? "on-schema-change" : "snapshot", "is not available for a scan, which publishes every row that differs");
        }
    }
}
