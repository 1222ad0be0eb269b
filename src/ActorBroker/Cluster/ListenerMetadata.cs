using ActorBroker.Messages;
using Akka.Actor;

namespace ActorBroker.Cluster;

/// <summary>The metadata for the clients of one listener: each node has that listener's address, or else its default address.</summary>
/// <remarks>Thread-safe: a reader that finds a new image translates it.</remarks>
internal sealed class ListenerMetadata(IClusterMetadata metadata, string listener) : IClusterMetadata
{
    private Translation? _last;

    public ClusterImage Current
    {
        get
        {
            var image = metadata.Current;
            var last = Volatile.Read(ref _last);
            if (last is null || !ReferenceEquals(last.From, image))
            {
                last = new Translation(image, Translate(image));
                Volatile.Write(ref _last, last);
            }

            return last.To;
        }
    }

    public NodeId Leader => metadata.Leader;

    public IActorRef Controller => metadata.Controller;

    public string? SpaceWait => metadata.SpaceWait;

    public bool RetriesCommands => metadata.RetriesCommands;

    public bool IsStopped => metadata.IsStopped;

    public int? VersionOf(NodeId node) => metadata.VersionOf(node);

    private ClusterImage Translate(ClusterImage image) => image with
    {
        Nodes = image.Nodes.SetItems(image.Nodes.Values
            .Select(node => (Node: node, Address: node.Listeners?.FirstOrDefault(address => address.Listener == listener)))
            .Where(found => found.Address is not null)
            .Select(
                found => KeyValuePair.Create(found.Node.Id, found.Node with { Host = found.Address!.Host, Port = found.Address.Port }))),
    };

    private sealed record Translation(ClusterImage From, ClusterImage To);
}
