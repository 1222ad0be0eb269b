namespace ActorBroker;

/// <summary>The protocol values of the alarms that last until an operator ends them. Each is also the name of a check of <c>doctor</c>.
/// </summary>
internal static class AlarmKinds
{
    /// <summary>A log has continued without its damaged or missing end. It shares its check with other damage.</summary>
    public const string LostTail = "damage";

    /// <summary>A power failure may have taken a partition's last records.</summary>
    public const string PossibleLoss = "possible-loss";

    /// <summary>A node has moved records that the cluster lacks to its trash.</summary>
    public const string SetAside = "set-aside";

    /// <summary>The cluster has gone back in time, so deletions are suspended.</summary>
    public const string Rollback = "rollback";

    /// <summary>The object store holds a topic that the metadata does not know.</summary>
    public const string UnknownObjects = "unknown-objects";

    /// <summary>A topic has stored records without checking their conditions or schemas.</summary>
    public const string UncheckedRecords = "unchecked-records";
}
