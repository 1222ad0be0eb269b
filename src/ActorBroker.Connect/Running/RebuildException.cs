namespace ActorBroker.Connect.Running;

/// <summary>As the inner exception of a sink's failure, has the framework add the <see cref="SinkAdvice"/> to its message.</summary>
internal class RebuildException : Exception
{
    /// <summary>A replay would fail in the same way, so the topic must start over too.</summary>
    public bool IncludesTopic { get; init; }
}
