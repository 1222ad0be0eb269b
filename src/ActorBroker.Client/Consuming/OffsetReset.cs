namespace ActorBroker.Client;

/// <summary>Where to start without a valid committed offset, like <c>auto.offset.reset</c>.</summary>
public enum OffsetReset
{
    /// <summary>At the log start offset.</summary>
    Earliest,

    /// <summary>At the end of the log.</summary>
    Latest,

    /// <summary>Enumeration throws <see cref="OffsetOutOfRangeException"/> until the application seeks.</summary>
    Error,
}
