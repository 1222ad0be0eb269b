namespace ActorBroker.Client;

/// <summary>Where to start without a valid committed offset, like <c>auto.offset.reset</c>.</summary>
public enum OffsetReset
{
    /// <summary>At the first record that is still there.</summary>
    Earliest,

    /// <summary>At the next record to come.</summary>
    Latest,

    /// <summary>Enumeration throws <see cref="OffsetOutOfRangeException"/> until the application seeks.</summary>
    Error,
}
