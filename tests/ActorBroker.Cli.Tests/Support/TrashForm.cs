namespace ActorBroker.Cli.Tests.Support;

/// <summary>How a cluster keeps a deleted topic.</summary>
public enum TrashForm
{
    /// <summary>As files in each node's trash directory: release 1.4.0 has founded the cluster, and it is not finalized.</summary>
    Copying,

    /// <summary>As a hidden topic.</summary>
    Hidden,
}
