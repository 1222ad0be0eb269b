using System.Collections.Immutable;
using System.Globalization;
using ActorBroker.Log;

namespace ActorBroker.Topics;

/// <summary>Whether a topic is written to an Iceberg table, and how far. The broker only holds back retention and compaction.</summary>
/// <param name="Offsets">See <see cref="TableNames.Offsets"/>.</param>
internal sealed record TableSettings(bool IsEnabled, string Offsets)
{
    public static readonly TableSettings None = new(false, "");

    private const long DayMs = 24 * 3600 * 1000, RetentionMaxMs = 36_500 * DayMs;

    /// <summary>Whether the user has asked for a row for each record, which matters if the topic is compacted.</summary>
    public bool IsAppend { get; init; }

    public static bool IsEnabledIn(ImmutableDictionary<string, string> configs) =>
        bool.TryParse(configs.GetValueOrDefault(TableNames.Enable), out var isEnabled) && isEnabled;

    /// <summary>The first offset that the table may still need, so retention must keep it. If the setting was cloned from another topic,
    /// this is 0.</summary>
    public Offset FirstNeededOffset(Guid topicId, int partition)
    {
        if (!IsEnabled)
        {
            return new Offset(long.MaxValue);
        }

        return new Offset(TableNames.ParseHold(Offsets, topicId).ElementAtOrDefault(partition));
    }

    /// <summary>The first offset from which the table needs even the records that later ones supersede.</summary>
    public Offset FirstNeededVersion(Guid topicId, int partition) => IsAppend ? FirstNeededOffset(topicId, partition) : new(long.MaxValue);

    public static IEnumerable<TopicSetting> All()
    {
        yield return new TopicSetting(
            TableNames.Enable, TopicSettingType.Boolean, "it must be true or false",
            "Writes the topic to an Iceberg table, for which retention waits. After false, the table stays readable, shows as "
                + "disabled, and continues when it is enabled again.",
            (s, v) => bool.TryParse(v, out var isEnabled) ? s with { Table = s.Table with { IsEnabled = isEnabled } } : null,
            s => s.Table.IsEnabled ? "true" : "false");
        yield return new TopicSetting(
            TableNames.Offsets, TopicSettingType.Text, "it must be the value that the table's writer has set",
            "Set by the table's writer: the offsets up to which retention may delete. Do not change it, and exclude it from drift "
                + "detection.",
            (s, v) => v.Length == 0 || AreOffsets(v) ? s with { Table = s.Table with { Offsets = v } } : null, s => s.Table.Offsets);
        var mode = Choice(
            TableNames.Mode, "append: a row for each record. upsert: a row for each key. auto: upsert for compacted and CDC topics.",
            "auto", "append", "upsert");
        yield return mode with { Apply = (s, v) => mode.Apply(s with { Table = s.Table with { IsAppend = v == "append" } }, v) };
        yield return Choice(
            TableNames.Partitioning, "Partitions the table by the day or hour of the record timestamp, in UTC.", "day", "hour");
        yield return new TopicSetting(
            TableNames.PartitionBy, TopicSettingType.Text, "it must be COLUMN, or year(COLUMN), month(COLUMN), day(COLUMN) or hour(COLUMN)",
            "Partitions the table's new files by a column instead of the record timestamp, as in day(paid), or region for each value of a "
                + "string, integer, boolean or date.",
            (s, v) => v.Length == 0 || TableNames.ParsePartitionBy(v) is not null ? s : null, _ => "");
        yield return Choice(
            TableNames.Format, "columns: a column for each field of the value. bytes: the undecoded value, in the binary column _value.",
            "columns", "bytes");
        yield return new TopicSetting(
            TableNames.Columns, TopicSettingType.Text,
            "it must be NAME:TYPE;NAME:TYPE in at most 4000 characters, with each name once. "
            + $"The types are {string.Join(", ", TableNames.ColumnTypes)} and decimal(P,S) with P up to {TableNames.PrecisionMax}",
            "Types of columns, as in amount:decimal(12,2);paid:timestamptz. An existing column is converted with the next record.",
            (s, v) => AreColumns(v) ? s : null, _ => "");
        yield return Duration(
            TableNames.CommitInterval, 60_000, 100, DayMs,
            "Longest time between two commits of new records. A commit comes earlier when about 32 MiB of rows are waiting.");
        yield return new TopicSetting(
            TableNames.Retention, TopicSettingType.Long, $"it must be -1, or from 1000 to {RetentionMaxMs}",
            "Removes the table's rows whose record timestamp is older than this, and then their files. -1 keeps all rows.",
            (s, v) => long.TryParse(v, CultureInfo.InvariantCulture, out var ms) && ms is -1 or (>= 1000 and <= RetentionMaxMs) ? s : null,
            _ => "-1");
        yield return Duration(
            TableNames.SnapshotRetention, DayMs, 0, 3650 * DayMs,
            "How long a replaced table snapshot is kept for time travel. Beyond 2,000 snapshots, older ones are thinned out evenly.");
        yield return Duration(
            TableNames.CleanupDelay, DayMs / 24, 100, 30 * DayMs, "How long running queries can still read files that left the table.");
    }

    private static bool AreColumns(string text) =>
        TableNames.ParseColumns(text) is { } columns && columns.DistinctBy(column => column.Name).Count() == columns.Length;

    private static bool AreOffsets(string text) => text.Length <= short.MaxValue
        && text.Split('/') is [var id, var list] && Guid.TryParse(id, out _) && !TableNames.ParseOffsets(list).Contains(-1);

    /// <summary>Defines a setting with a fixed set of values, of which the first is the default. The broker only validates the value; the
    /// table's writer reads it with DescribeConfigs.</summary>
    private static TopicSetting Choice(string name, string documentation, params string[] values) => new(
        name, TopicSettingType.Text, $"it must be one of {string.Join(", ", values)}", documentation,
        (settings, text) => values.Contains(text) ? settings : null, _ => values[0]);

    private static TopicSetting Duration(string name, long byDefault, long min, long max, string documentation) =>
        TopicSetting.Number(name, TopicSettingType.Long, min, max, documentation, (settings, _) => settings, _ => byDefault);
}
