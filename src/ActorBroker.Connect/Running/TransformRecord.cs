using ActorBroker.Connect.Rows;
using ActorBroker.Log;

namespace ActorBroker.Connect.Running;

/// <summary>A record on its way through <see cref="Transforms"/>. A typed key or value replaces the bytes, which go stale.</summary>
internal record struct TransformRecord(string Topic, byte[]? Key, byte[]? Value, IReadOnlyList<RecordHeader>? Headers)
{
    public TypedValue? TypedKey { get; set; }

    public TypedValue? TypedValue { get; set; }

    /// <summary>The filter rejected the record.</summary>
    public bool IsDropped { get; set; }

    /// <summary>The record is a delete or truncate without the routing field, so it concerns every target of its topic.</summary>
    public bool IsForAllRoutes { get; set; }
}
