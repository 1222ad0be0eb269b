namespace ActorBroker.Persistence;

/// <summary>The headers of the records in the events topic. Their values are UTF-8 text.</summary>
internal static class EventHeaders
{
    /// <summary>The event's sequence number, which is also the version of the record's key.</summary>
    public const string SequenceNr = "akka-sequence-nr";

    /// <summary>The ID of the Akka serializer that wrote the value.</summary>
    public const string Serializer = "akka-serializer";

    /// <summary>The serializer's name for the type of the value, if it has one.</summary>
    public const string Manifest = "akka-manifest";

    /// <summary>The event adapter's manifest, if it has one.</summary>
    public const string AdapterManifest = "akka-adapter-manifest";

    /// <summary>The ID of the entity's incarnation that wrote the event.</summary>
    public const string Writer = "akka-writer";

    /// <summary>A tag of the event. The header is repeated for each one.</summary>
    public const string Tag = "akka-tag";

    /// <summary>Only in imported records: the timestamp in the source, usually in .NET ticks. The record's own is the import's.</summary>
    public const string Timestamp = "akka-timestamp";

    /// <summary>Marks a record without a value, which stands for the sequence number of a rejected event.</summary>
    public const string Rejected = "akka-rejected";
}
