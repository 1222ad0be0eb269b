namespace ActorBroker.Coordination;

/// <summary>Why a coordinator did nothing about a command.</summary>
internal enum CoordinatorRefusal
{
    /// <summary>Too many wait already until what is stored is read.</summary>
    Loading,

    /// <summary>Another node coordinates, or will.</summary>
    Elsewhere,

    /// <summary>It cannot be carried out, now or later.</summary>
    Failed,

    /// <summary>The log holds a record that this node cannot read.</summary>
    Unreadable,
}
