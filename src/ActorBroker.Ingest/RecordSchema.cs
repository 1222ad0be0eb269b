namespace ActorBroker.Ingest;

/// <summary>The schema of a topic's values, in the terms of the registry.</summary>
/// <param name="Type"><c>AVRO</c> or <c>JSON</c>.</param>
internal sealed record RecordSchema(string Type, string Text)
{
    /// <summary>A JSON value names its schema in a header, so that a consumer without a registry can read it.</summary>
    public bool IsNamedInHeader => Type == "JSON";
}
