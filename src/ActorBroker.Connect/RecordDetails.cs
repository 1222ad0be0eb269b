using ActorBroker.Connect.Running;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect;

/// <summary>What a built-in source knows about a record besides its bytes.</summary>
/// <param name="Key">The typed key, which is encoded after the transforms and replaces the record's key. <paramref name="Value"/> replaces
/// the record's value in the same way.</param>
internal readonly record struct RecordDetails(TypedValue? Key = null, TypedValue? Value = null)
{
    /// <summary>Makes the record a dead letter, after its fields are masked.</summary>
    public string? Problem { get; init; }

    /// <summary>The record is a change event of a table. If it is routed by a field's value, its target topic is remembered, because a
    /// later delete may lack that field.</summary>
    public bool IsChange => Table is not null;

    /// <summary>The table whose change the record is.</summary>
    public string? Table { get; init; }

    /// <summary>The record deletes a row from the targets that it has left, so the filter and the route do not apply.</summary>
    public RowMove? Move { get; init; }

    /// <summary>The change event replaces every earlier record with its key in its topic.</summary>
    public bool IsCompactable { get; init; }

    /// <summary>The record is not a row, so filters and field rules do not apply.</summary>
    public bool IsMetadata { get; init; }
}
