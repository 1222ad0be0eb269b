using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActorBroker.Tables;

/// <summary>What the writer knows about a column beyond the Iceberg schema.</summary>
internal sealed class ColumnOrigin
{
    /// <summary>The column's ID in the database table <see cref="TableState.SourceTable"/>; 0 if it is unknown.</summary>
    [JsonPropertyName("number")]
    public int Number { get; set; }

    /// <summary>The type that the database last declared.</summary>
    [JsonPropertyName("type")]
    public string? SourceType { get; set; }

    /// <summary>The field has changed its type, and another column has taken over its name.</summary>
    [JsonPropertyName("retired")]
    public bool IsRetired { get; set; }

    /// <summary>The values of this retired column move to its successor.</summary>
    [JsonPropertyName("converts")]
    public bool Converts { get; set; }

    /// <summary>The database table lacks the field. A table in upsert mode drops the column once no row has a value in it.</summary>
    [JsonPropertyName("absent")]
    public bool IsAbsent { get; set; }
}

/// <summary>Orders the change events of different partitions, which are read in any order.</summary>
/// <param name="Table">The ID of the database table. It and <paramref name="Version"/> come from the event's <c>ChangeColumns</c> header,
/// and are 0 if the event has none.</param>
internal readonly record struct ChangeTime(
    [property: JsonPropertyName("ms")] long Ms,
    [property: JsonPropertyName("table")] uint Table,
    [property: JsonPropertyName("version")] long Version)
{
    /// <summary>Versions may start again on another database server, so they order two events only if the timestamps differ by less than
    /// this time.</summary>
    private const long ClockSkewMs = 60_000;

    public bool IsBefore(ChangeTime other) => Table == 0 || Table != other.Table ? Ms < other.Ms
        : Version != other.Version && (Math.Abs(Ms - other.Ms) < ClockSkewMs ? Version < other.Version : Ms < other.Ms);

    /// <returns>The new latest time if this event is not before the other; otherwise null.</returns>
    public ChangeTime? LatestAfter(ChangeTime? other) =>
        other is not { } known ? this : IsBefore(known) ? null : this with { Ms = Math.Max(Ms, known.Ms) };
}

/// <summary>Identifies a record of a partition: one that replaces it after an unclean leader election has another leader epoch.</summary>
internal readonly record struct RecordStamp(
    [property: JsonPropertyName("offset")] long Offset, [property: JsonPropertyName("epoch")] int Epoch);

/// <summary>The writer's state beside the rows. It is a table property, so it is committed with them.</summary>
internal sealed class TableState
{
    private static readonly JsonSerializerOptions Options = new() { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault };

    /// <summary>By field ID. Most columns of a topic that is not from a database have no entry.</summary>
    [JsonPropertyName("columns")]
    public Dictionary<int, ColumnOrigin> Columns { get; init; } = [];

    /// <summary>The ID of a dropped column is never used again, because data files still have its values.</summary>
    [JsonPropertyName("last-column-id")]
    public int LastColumnId { get; set; }

    /// <summary>The value of <c>table.columns</c> that the columns follow.</summary>
    [JsonPropertyName("declared")]
    public string? Declared { get; set; }

    /// <summary>Data files from table versions before this one may still have values in retired columns to convert; 0 if none
    /// has.</summary>
    [JsonPropertyName("convert-before")]
    public long ConvertBefore { get; set; }

    /// <summary>Set once columns were renamed, retired or dropped, or a partition spec was added. Releases before 1.3 match columns by name
    /// and know one partition spec, so they would misread or damage such a table.</summary>
    [JsonPropertyName("evolved")]
    public bool IsEvolved { get; set; }

    /// <summary>Set for an upsert table from an earlier release, which treats any value with op, source and after as a change
    /// event.</summary>
    [JsonPropertyName("any-envelope")]
    public bool TakesAnyEnvelope { get; set; }

    [JsonPropertyName("source-table")]
    public uint SourceTable { get; set; }

    /// <summary>The newest change event so far; null unless the table has had one.</summary>
    [JsonPropertyName("latest")]
    public ChangeTime? Latest { get; set; }

    /// <summary>The newest change event whose row has defined the columns.</summary>
    [JsonPropertyName("defined")]
    public ChangeTime? Defined { get; set; }

    [JsonPropertyName("keys")]
    public KeyHistory Keys { get; init; } = new();

    [JsonPropertyName("partitioning")]
    public ColumnPartitioning Partitioning { get; init; } = new();

    [JsonPropertyName("alarms")]
    public TableAlarms Alarms { get; init; } = new();

    /// <summary>The restored cluster for which the table's offsets were last adjusted, after a restore from a backup.</summary>
    [JsonPropertyName("restored-by")]
    public string? RestoredBy { get; set; }

    /// <summary>By partition: the last record that the table has read. See <see cref="LogRewrites"/>.</summary>
    [JsonPropertyName("last-records")]
    public Dictionary<int, RecordStamp> LastRecords { get; init; } = [];

    /// <summary>By partition: the highest offset from which a restore has rewound the table; null if none has.</summary>
    [JsonPropertyName("rewound-from")]
    public long[]? RewoundFrom { get; set; }

    /// <summary>By partition: the offset before which the log's erasures have been applied to the current files.</summary>
    [JsonPropertyName("erasures-applied-to")]
    public long[]? ErasuresAppliedTo { get; set; }

    /// <summary>By partition: the offset of the last erasure that was applied.</summary>
    [JsonPropertyName("last-erasures")]
    public Dictionary<int, long>? LastErasures { get; set; }

    /// <summary>The time of the oldest position delete that <see cref="RewriteBefore"/> does not cover; 0 if there is none.</summary>
    [JsonPropertyName("deleted-since-ms")]
    public long DeletedSinceMs { get; set; }

    /// <summary>Data files from table versions before this one are being rewritten without their deleted rows; 0 if none are.</summary>
    [JsonPropertyName("rewrite-before")]
    public long RewriteBefore { get; set; }

    /// <summary>The folders of the tables that this rebuild has replaced. Cleanup deletes them.</summary>
    [JsonPropertyName("replaced")]
    public string[]? Replaced { get; set; }

    public static TableState Parse(string json) => JsonSerializer.Deserialize<TableState>(json, Options)!;

    public bool IsRetired(int column) => Columns.GetValueOrDefault(column)?.IsRetired == true;

    public ColumnOrigin OriginOf(int column) => Columns.TryGetValue(column, out var known) ? known : Columns[column] = new();

    public override string ToString() => JsonSerializer.Serialize(this, Options);
}
