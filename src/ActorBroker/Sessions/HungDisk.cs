using ActorBroker.Kafka;
using ActorBroker.Kafka.Frames;

namespace ActorBroker.Sessions;

/// <summary>Sends clients to other nodes while this one has withdrawn for its hung disk. Kafka's only way to do that is to close the
/// connection. Requests that need no disk are still served.</summary>
internal static class HungDisk
{
    public const string Reason = "this node's disk does not respond, so the client should use another node";

    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(1);

    /// <summary>The node does not learn of its successors, so it would name itself as the leader, or let producers retry here.</summary>
    public static bool WouldMislead(NodeServices node, RequestHeader header) =>
        header.Key is ApiKey.Produce or ApiKey.Metadata or ApiKey.FindCoordinator && node.Storage.Ranks.IsWithdrawn
        && header.ClientId != HungDiskNames.ToolClientId;

    /// <summary>The client would otherwise wait for its request timeout, which is usually 30 s.</summary>
    public static bool Blocks(NodeServices node, ReplyQueue requests) =>
        node.Storage.Ranks.IsWithdrawn && requests.Oldest is { PeerAuth: null } oldest && oldest.Age > WaitMax;
}
