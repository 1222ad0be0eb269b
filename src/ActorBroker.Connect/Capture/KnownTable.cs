using System.Text.Json.Serialization;

namespace ActorBroker.Connect.Capture;

/// <summary>A table with the columns that last passed the check of the <see cref="HiddenColumns"/>.</summary>
/// <param name="Table">The ID to which the numbers of the columns belong, or 0.</param>
/// <param name="Stretch">The ID of the offsets under which all statements were followed, or else the gap that has ended that.</param>
/// <param name="Stamp">The last one up to which the log was read. Null if it is unknown, or is the table's ID.</param>
internal sealed record KnownTable(
    uint Table, [property: JsonPropertyName("lineage")] string Stretch, KnownColumn[] Columns, string? Stamp = null)
{
    [JsonIgnore]
    public string Name { get; init; } = "";

    /// <summary>The name under which the columns passed the check, if it was another.</summary>
    public string? From { get; init; }

    /// <summary>Whether it has left this name. A new table of that name may be its copy, as in an online schema change.</summary>
    public bool IsGone { get; init; }

    /// <summary>Whether the settings hid none of its columns when they passed.</summary>
    public bool IsPlain { get; init; }

    /// <summary>The end that its stamp must have until the log has a statement about it. Empty after such a statement.</summary>
    public string Expected { get; init; } = "";
}

/// <param name="LatestName">Its name after the statements since the check, or null if they have dropped it.</param>
/// <param name="IsExcluded">The settings cannot tell, because <c>pick</c> also lacks the earlier name of a published column.</param>
/// <param name="IsInPlace">Whether none of these statements has named it, and so none has moved it.</param>
internal sealed record KnownColumn(string Name, int Number, string? LatestName, bool IsExcluded = false, bool IsInPlace = false);
