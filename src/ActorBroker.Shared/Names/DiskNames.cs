namespace ActorBroker;

/// <summary>What the nodes and the command-line tool agree on about disk space.</summary>
internal static class DiskNames
{
    /// <summary>The kind of the metadata leader's notice that replicas fit on no node, and the check of <c>doctor</c>.</summary>
    public const string NoRoom = "no-room";
}
