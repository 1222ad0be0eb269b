using System.Globalization;
using ActorBroker.Client;

namespace ActorBroker.Tables;

internal enum TableMode
{
    /// <summary>The first record with a value decides.</summary>
    Auto,
    Append,
    Upsert,
}

/// <summary>How records become rows. It is stored in the table, so that readers of the log's tail do the same.</summary>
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

    public TimeSpan CommitInterval { get; init; }

    public TimeSpan SnapshotRetention { get; init; }

    public TimeSpan CleanupDelay { get; init; }

    /// <summary>See <c>TableNames.Offsets</c>.</summary>
    public string ReleasedOffsets { get; init; } = "";

    public static async Task<TableOptions> ReadAsync(BrokerAdmin admin, string topic, Guid topicId, CancellationToken ct) =>
        Of(topic, topicId, (await admin.DescribeConfigsAsync(topic, ct: ct)).ToDictionary(entry => entry.Name, entry => entry.Value ?? ""));

    public static TableOptions Of(string topic, Guid topicId, IReadOnlyDictionary<string, string> configs)
    {
        var layout = new TableLayout();
        var mode = Enum.Parse<TableMode>(Text(TableNames.Mode, layout.ModeName), ignoreCase: true);
        if (mode == TableMode.Auto && Text("cleanup.policy").Contains("compact", StringComparison.Ordinal)) mode = TableMode.Upsert;
        layout = new(
            mode, Text(TableNames.Partitioning, layout.Partitioning), Text(TableNames.Format, layout.Format), Text(TableNames.Columns));
        return new(topic, topicId, layout)
        {
            IsEnabled = bool.Parse(Text(TableNames.Enable, "false")),
            CommitInterval = Duration(TableNames.CommitInterval),
            SnapshotRetention = Duration(TableNames.SnapshotRetention),
            CleanupDelay = Duration(TableNames.CleanupDelay),
            ReleasedOffsets = Text(TableNames.Offsets),
        };

        string Text(string name, string byDefault = "") => configs.GetValueOrDefault(name, byDefault);

        TimeSpan Duration(string name) => TimeSpan.FromMilliseconds(long.Parse(Text(name, "0"), CultureInfo.InvariantCulture));
    }
}
