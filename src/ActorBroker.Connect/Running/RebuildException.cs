namespace ActorBroker.Connect.Running;

/// <summary>As the inner exception of a sink's failure, has the framework add the <see cref="SinkAdvice"/> to its message.</summary>
internal class RebuildException : Exception
{
    /// <summary>A topic that must start over too, because its replay would fail in the same way.</summary>
    public string? ObsoleteTopic { get; init; }
}
