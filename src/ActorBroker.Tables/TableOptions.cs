using System.Globalization;
using ActorBroker.Client;
using ActorBroker.Connect.Running;

namespace ActorBroker.Tables;

internal enum TableMode
{
    /// <summary>The first record with a value decides between append and upsert mode.</summary>
    Auto,
    Append,
    Upsert,
}

/// <summary>How records become rows. The layout is stored in the table, so that a reader converts the records that are not in the table yet
/// by the same rules.</summary>
/// <param name="Columns">See <c>TableNames.Columns</c>.</param>
internal sealed record TableLayout(
    TableMode Mode = TableMode.Auto, string Partitioning = "day", string Format = "columns", string Columns = "")
{
    public bool IsRaw => Format == "bytes";

    public string ModeName => Mode.ToString().ToLowerInvariant();

    /// <summary>Whether a table with this layout follows these settings.</summary>
    public bool Satisfies(TableLayout wanted) =>
        (Partitioning, Format) == (wanted.Partitioning, wanted.Format) && (wanted.Mode == TableMode.Auto || wanted.Mode == Mode);
}

/// <summary>A topic's table settings. The broker validates them, and has their defaults.</summary>
internal sealed record TableOptions(string Topic, Guid TopicId, TableLayout Layout)
{
    public bool IsEnabled { get; init; }

    public bool IsIndexed { get; init; }

    /// <summary>The setting that partitions new files by a column: <c>COLUMN</c> or <c>UNIT(COLUMN)</c>.</summary>
    public string PartitionBy { get; init; } = "";

    public TimeSpan CommitInterval { get; init; }

    /// <summary>The age from which rows are removed; null if they stay.</summary>
    public TimeSpan? Retention { get; init; }

    public TimeSpan SnapshotRetention { get; init; }

    public TimeSpan CleanupDelay { get; init; }

    public bool IsCompacted { get; init; }

    /// <summary>The setting <c>table.offsets</c>: the offsets up to which retention may delete records, because the table has stored
    /// them.</summary>
    public string ReleasedOffsets { get; init; } = "";

    public static async Task<TableOptions> ReadAsync(BrokerAdmin admin, string topic, Guid topicId, CancellationToken ct) =>
        Of(topic, topicId, (await admin.DescribeConfigsAsync(topic, ct: ct)).ToDictionary(entry => entry.Name, entry => entry.Value ?? ""));

    public static TableOptions Of(string topic, Guid topicId, IReadOnlyDictionary<string, string> configs)
    {
        var layout = new TableLayout();
        var mode = Enum.Parse<TableMode>(Text(TableNames.Mode, layout.ModeName), ignoreCase: true);
        var isCompacted = Text("cleanup.policy").Contains("compact", StringComparison.Ordinal);
        if (mode == TableMode.Auto && isCompacted && !TopicRetention.IsCompactedBySource(configs)) mode = TableMode.Upsert;
        layout = new(
            mode, Text(TableNames.Partitioning, layout.Partitioning), Text(TableNames.Format, layout.Format), Text(TableNames.Columns));
        return new(topic, topicId, layout)
        {
            IsEnabled = bool.Parse(Text(TableNames.Enable, "false")),
            IsIndexed = bool.Parse(Text(KeyNames.Index, "false")),
            Retention = Duration(TableNames.Retention) is { Ticks: > 0 } retention ? retention : null,
            PartitionBy = Text(TableNames.PartitionBy),
            CommitInterval = Duration(TableNames.CommitInterval),
            SnapshotRetention = Duration(TableNames.SnapshotRetention),
            CleanupDelay = Duration(TableNames.CleanupDelay),
            IsCompacted = isCompacted,
            ReleasedOffsets = Text(TableNames.Offsets),
        };

        string Text(string name, string byDefault = "") => configs.GetValueOrDefault(name, byDefault);

        TimeSpan Duration(string name) => TimeSpan.FromMilliseconds(long.Parse(Text(name, "0"), CultureInfo.InvariantCulture));
    }
}
