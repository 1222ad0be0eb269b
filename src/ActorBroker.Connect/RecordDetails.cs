using ActorBroker.Connect.Rows;

namespace ActorBroker.Connect;

/// <summary>What a built-in source knows about a record besides its bytes.</summary>
/// <param name="Key">Encoded after the transforms, in place of the record's key. So is <paramref name="Value"/>.</param>
internal readonly record struct RecordDetails(TypedValue? Key = null, TypedValue? Value = null)
{
    /// <summary>Makes the record a dead letter, after its fields are masked.</summary>
    public string? Problem { get; init; }

    /// <summary>The record changes a table, so a later delete may have to follow its route.</summary>
    public bool IsChange { get; init; }

    /// <summary>The record's topic must be compacted.</summary>
    public bool IsCompacted { get; init; }

    /// <summary>The record is not a row, so filters and field rules do not apply.</summary>
    public bool IsMetadata { get; init; }
}
