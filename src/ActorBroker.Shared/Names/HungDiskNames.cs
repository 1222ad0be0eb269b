namespace ActorBroker;

/// <summary>What a node with an unusable disk and the command-line tool agree on.</summary>
internal static class HungDiskNames
{
    /// <summary>The kind of the node's notice, and the check of <c>doctor</c>.</summary>
    public const string Notice = "hung-disk";

    /// <summary>The same for a disk that returns errors.</summary>
    public const string ErrorNotice = "storage-error";

    /// <summary>The node still gives its metadata to this client, so that an operator can examine it.</summary>
    public const string ToolClientId = "actorbroker";
}
