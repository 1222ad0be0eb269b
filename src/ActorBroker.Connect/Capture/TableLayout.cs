using System.Text.Json.Serialization;

namespace ActorBroker.Connect.Capture;

/// <summary>The parts of a table's definition that can change its records without any row change.</summary>
/// <param name="Columns">With their numbers, so that a column that is dropped and added again differs.</param>
/// <param name="Key">Numbers and types of its columns. Integers of all sizes are one type, because their JSON is the same.</param>
/// <param name="Labels">The labels of the enums that the table uses, with their OIDs.</param>
/// <param name="Filter">The publication's row filter.</param>
/// <param name="Composites">The attributes of composite columns, in a typed encoding.</param>
/// <param name="KeySchema">With the registry, a key's bytes hold its schema ID, so any change of the schema changes every key.</param>
internal sealed record TableLayout(
    string Columns, string Key, string[] Labels, string? Filter = null, string Composites = "", string KeySchema = "")
{
    /// <summary>Null for a database that logs its definition changes, and in the offsets of releases before 1.3.</summary>
    public TableEdits? Edits { get; init; }

    /// <summary>The topic's partition count, on which a key's partition depends. 0 if it is unknown.</summary>
    public int TopicPartitions { get; init; }

    /// <summary>Compares the columns with the <see cref="Columns"/> of an earlier layout. It gives the numbers of those that were added
    /// without a default, or null after any other change that shows in records. Null in a stored layout.</summary>
    [JsonIgnore]
    public Func<string, int[]?>? NullColumnsSince { get; init; }

    /// <summary>A column was added while the layout was read, so its parts are of different moments.</summary>
    [JsonIgnore]
    public bool IsTorn { get; init; }

    /// <summary>Whether rows read with the earlier layout would have the same values now. An added enum label changes no row, and neither
    /// does an added column that is null in all of them.</summary>
    public bool ReadsSameAs(TableLayout before) => KeepsKeys(before) && (Columns == before.Columns || OnlyAddsNulls(before))
        && Composites.StartsWith(before.Composites, StringComparison.Ordinal)
        && !before.Labels.Except(Labels).Any() && (before.Edits is null || Edits!.KeepsValues(before.Edits));

    /// <summary>Whether a new snapshot is sure to overwrite every row that was read with the earlier layout.</summary>
    public bool KeepsKeys(TableLayout before) =>
        !ChangesKeys(before) && Filter == before.Filter && (before.Edits is null || Edits!.KeepsKeys(before.Edits));

    /// <summary>Whether the same row has another key or partition now.</summary>
    public bool ChangesKeys(TableLayout before) => (Key, KeySchema) != (before.Key, before.KeySchema)
        || (Key.Length > 0 && before.TopicPartitions > 0 && TopicPartitions != before.TopicPartitions)
        || (before.Edits is not null && before.Edits.KeyTypes.Except(Edits!.KeyTypes).Any());

    /// <summary>A volatile default is written into a new file. A column that existed unpublished has values too.</summary>
    private bool OnlyAddsNulls(TableLayout before) => before.Edits is { } edits && NullColumnsSince?.Invoke(before.Columns) is { } added
        && (added is [] || !Edits!.Storage.WasRewritten(edits.Storage)) && !added.Any(edits.Columns.ContainsKey);
}
