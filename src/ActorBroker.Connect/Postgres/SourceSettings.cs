using ActorBroker.Connect.Codecs;

namespace ActorBroker.Connect.Postgres;

/// <summary>The settings of a PostgreSQL source, which docs/connectors/postgres.md describes.</summary>
internal sealed class SourceSettings
{
    public const string DefaultEncoding = "json";

    private const int NameLengthMax = 63;

    public SourceSettings(ConnectorContext context)
    {
        var settings = context.Settings;
        Address = Database.AddressOf(context, "from");
        OwnName = $"actorbroker_{context.Name.Replace('-', '_')}";
        Outbox = settings.OptionalText("outbox");
        Tables = settings.List("tables", Outbox is null ? "the tables to capture, like public.orders,public.users or public.*" : null);
        Excluded = [.. settings.List("exclude-tables").Select(name => new TablePattern(name))];
        ExistingSlot = NameOf(settings, "slot");
        ExistingPublication = NameOf(settings, "publication");
        SnapshotsFirst = settings.Choice("snapshot", ExistingSlot is null ? ["initial", "never"] : ["never", "initial"]) == "initial";
        string[] reactions = SnapshotsFirst ? ["snapshot", "go-on"] : ["go-on", "snapshot"];
        RepeatsSnapshots = settings.Choice("on-schema-change", reactions) == "snapshot";
        SnapshotRequests = settings.Section("snapshot-request");
        ChunkRows = settings.Count("chunk-rows", 100_000, 1, 10_000_000);
        TruncatesFirst = settings.Flag("truncate-first");
        Heartbeat = settings.Duration("heartbeat", TimeSpan.FromSeconds(10), TimeSpan.FromMilliseconds(100), TimeSpan.FromHours(1));
        Encoding = settings.Choice("encoding", DefaultEncoding, "typed-json", "avro", "protobuf", "json-schema");
        OmitsEnvelope = settings.Choice("format", "change", "after") == "after";
        WritesTransactions = settings.Flag("transactions");
        Compacts = settings.Flag("compact");
        Masked = settings.List("mask");
        TextColumns = [.. settings.List("text-columns"), .. Masked];
    }

    public string Address { get; }

    /// <summary>The name of the slot and the publication that the connector creates.</summary>
    public string OwnName { get; }

    public string? ExistingSlot { get; }

    public string? ExistingPublication { get; }

    public string Slot => ExistingSlot ?? OwnName;

    public string Publication => ExistingPublication ?? OwnName;

    /// <summary>Names and patterns.</summary>
    public IReadOnlyList<string> Tables { get; }

    public IReadOnlyList<TablePattern> Excluded { get; }

    public string? Outbox { get; }

    public bool SnapshotsFirst { get; }

    public bool RepeatsSnapshots { get; }

    /// <summary>A token for each table. A new token requests an incremental snapshot.</summary>
    public IReadOnlyDictionary<string, string> SnapshotRequests { get; }

    public int ChunkRows { get; }

    public bool TruncatesFirst { get; }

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

    public bool Compacts { get; }

    public IReadOnlyList<string> Masked { get; }

    /// <summary>Columns that are not parsed. Masked ones are among them, so that their values cannot cause dead letters.</summary>
    public IReadOnlyList<string> TextColumns { get; }

    /// <summary>Npgsql puts these names into replication commands without escaping them.</summary>
    private static string? NameOf(ConnectorSettings settings, string setting) => settings.OptionalText(setting) is not { } name ? null
        : name.Length <= NameLengthMax && name.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '_' or '-') ? name
        : throw settings.Wrong(setting, $"is not a name of up to {NameLengthMax} ASCII letters, digits, underscores and hyphens");
}
