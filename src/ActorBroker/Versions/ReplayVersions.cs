namespace ActorBroker.Versions;

/// <summary>The metadata versions from which an event has another effect. A log keeps the events of every version, and all nodes must
/// apply them as their release did, so these rules stay for as long as such a log can be opened.</summary>
internal static class ReplayVersions
{
    /// <summary>Before, every epoch began with all replicas in the ISR.</summary>
    public const int LastingIsr = 10;

    /// <summary>Before, a snapshot did not list the deleted topics.</summary>
    public const int ListedDeletions = 12;

    /// <summary>Before, a second deletion left the settings of a trash entry as they were.</summary>
    public const int MergedTrashSettings = 13;
}
