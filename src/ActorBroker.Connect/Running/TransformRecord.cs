using ActorBroker.Log;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect.Running;

/// <summary>A record on its way through <see cref="Transforms"/>. If a typed key or value is set, the transforms change only that, and the
/// corresponding bytes are out of date.</summary>
internal record struct TransformRecord(string Topic, byte[]? Key, byte[]? Value, IReadOnlyList<RecordHeader>? Headers)
{
    public TypedValue? TypedKey { get; set; }

    public TypedValue? TypedValue { get; set; }

    /// <summary>The record replaces an earlier version of its row in the target, so <see cref="Move"/> is wanted.</summary>
    public bool IsRow { get; init; }

    /// <summary>The record's topic holds rows, so it is one even if it is no change event.</summary>
    public bool IsOfRowTopic { get; init; }

    /// <summary>The record deletes a row that has moved, and its targets are chosen already. Only the field rules apply.</summary>
    public bool IsRouted { get; init; }

    /// <summary>Set if the row's earlier version may have had another target, or none.</summary>
    public RowMove? Move { get; set; }

    /// <summary>The filter rejected the record.</summary>
    public bool IsDropped { get; set; }

    /// <summary>The record is a delete or truncate without the routing field, so it concerns every target of its topic.</summary>
    public bool IsForAllRoutes { get; set; }
}
