using System.IO.Enumeration;
using ActorBroker.Connect.Running;

namespace ActorBroker.Connect.Capture;

/// <summary>The settings that all change data capture sources have.</summary>
internal class CaptureSettings
{
    public const string DefaultEncoding = "json";

    /// <param name="example">A value of the setting <c>tables</c>; null if the source has something else to read.</param>
    public CaptureSettings(ConnectorSettings settings, string? example, bool snapshotsByDefault = true)
    {
        (Outbox, OutboxRouter) = (settings.OptionalText("outbox"), new(settings));
        Tables = settings.List("tables", Outbox is null && example is not null ? $"the tables to capture, like {example}" : null);
        Excluded = settings.List("exclude-tables");
        SnapshotsFirst = settings.Choice("snapshot", snapshotsByDefault ? ["initial", "never"] : ["never", "initial"]) == "initial";
        string[] reactions = settings.OptionalText("snapshot") == "never" ? ["go-on", "snapshot"] : ["snapshot", "go-on"];
        RepeatsSnapshots = settings.Choice("on-schema-change", reactions) == "snapshot";
        DroppedPartitions = settings.Choice("dropped-partitions", "auto", "alarm", "snapshot", "keep");
        Partitions = settings.Count("partitions", 1, 1, 1000);
        SnapshotRequests = settings.Section("snapshot-request");
        ChunkRows = settings.Count("chunk-rows", 100_000, 1, 10_000_000);
        Heartbeat = settings.Duration("heartbeat", TimeSpan.FromSeconds(10), TimeSpan.FromMilliseconds(100), TimeSpan.FromHours(1));
        Encoding = settings.Choice("encoding", DefaultEncoding, "typed-json", "avro", "protobuf", "json-schema");
        OmitsEnvelope = settings.Choice("format", "change", "after") == "after";
        WritesTransactions = settings.Flag("transactions");
        settings.Retire("compact", "truncate-first");
        WritesTombstones = settings.Flag("tombstones", byDefault: true);
        if (!WritesTombstones && OmitsEnvelope)
        {
            throw settings.Wrong("tombstones", "cannot be combined with format=after, whose deletes are tombstones");
        }

        if (Outbox is not null && OutboxRouter.MaskedColumn is { } needed)
        {
            throw new ConnectorException($"the setting mask names {needed}, which the outbox needs");
        }

        Masked = FieldList.Masked(settings);
        CheckedColumns = settings.List("checked-columns");
        TextColumns = settings.List("text-columns");
    }

    /// <summary>Names and patterns.</summary>
    public IReadOnlyList<string> Tables { get; }

    public IReadOnlyList<string> Excluded { get; }

    public string? Outbox { get; }

    public OutboxRouter OutboxRouter { get; }

    /// <summary>The codes with which the user has confirmed <see cref="HiddenColumns"/>.</summary>
    public IReadOnlyList<string> CheckedColumns { get; }

    public bool SnapshotsFirst { get; }

    public bool RepeatsSnapshots { get; }

    public string DroppedPartitions { get; }

    /// <summary>The partition count for a topic that does not exist yet.</summary>
    public int Partitions { get; }

    /// <summary>A token for each table. A new token requests an incremental snapshot.</summary>
    public IReadOnlyDictionary<string, string> SnapshotRequests { get; }

    public int ChunkRows { get; }

    public TimeSpan Heartbeat { get; }

    public string Encoding { get; }

    public bool IsTyped => Encoding != DefaultEncoding;

    /// <summary>Null for the encodings that need no registry.</summary>
    public SchemaFormat? Format => Encoding switch
    {
        "avro" => SchemaFormat.Avro,
        "protobuf" => SchemaFormat.Protobuf,
        "json-schema" => SchemaFormat.JsonSchema,
        _ => null,
    };

    public bool OmitsEnvelope { get; }

    public bool WritesTransactions { get; }

    /// <summary>Whether a delete event is followed by a tombstone.</summary>
    public bool WritesTombstones { get; }

    public FieldList Masked { get; }

    /// <summary>Columns that are not parsed.</summary>
    public IReadOnlyList<string> TextColumns { get; }

    /// <summary>Only <c>*</c> is special. The leading \0 is there because MatchesSimpleExpression ignores escapes in an expression that
    /// starts with its only wildcard.</summary>
    public static bool MatchesWildcards(string pattern, string name, bool ignoresCase) => FileSystemName.MatchesSimpleExpression(
        $"\0{string.Concat(pattern.Select(letter => letter == '*' ? "*" : $"\\{letter}"))}", $"\0{name}", ignoresCase);

    /// <summary>A masked column is text too, so that its values cannot cause dead letters.</summary>
    public bool IsText(SourceTable table, string column) =>
        Masked.Contains(column) || TextColumns.Any(name => $".{table}.{column}".EndsWith($".{name}", StringComparison.Ordinal));
}
