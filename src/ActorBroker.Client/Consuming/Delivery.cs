namespace ActorBroker.Client;

/// <summary>What a crash of the application does to records that it was processing.</summary>
public enum Delivery
{
    /// <summary>A record's offset can be committed once the next record is requested. Uncommitted records are redelivered after a
    /// crash.</summary>
    AtLeastOnce,

    /// <summary>Offsets are committed before each batch is delivered, so a crash skips the rest of the batch. Requires a group.</summary>
    AtMostOnce,
}
