using ActorBroker.Cluster;

namespace ActorBroker.Controller.Balancing;

/// <summary>The remedy for a replication factor above <see cref="ClusterImage.PlaceableNodes"/>.</summary>
internal static class NodeShortage
{
    public static string Remedy(ClusterImage image, int replicas)
    {
        NodeImage[] drained = [.. image.OnlineNodes.Where(node => node.IsDrained)];
        return drained.Length == 0 || image.PlaceableNodes + drained.Length < replicas
            ? "Start more nodes, or ask for fewer replicas."
            : $"Replicas are not placed on the drained {MessageFormat.Nodes([.. drained.Select(node => node.Id)])}: end a drain with "
                + $"`actorbroker cluster drain {drained[0].Id} --undo`, or start more nodes.";
    }
}
