using ActorBroker.Cluster;

namespace ActorBroker.Controller.Commands;

/// <summary>What creating a topic needs to know of all other topics. It is carried from one creation to the next, so that creating
/// many topics takes linear time.</summary>
internal sealed class TopicTotals
{
    private readonly NodeTable _nodes;
    private readonly Dictionary<string, string> _namesInMetrics = [];
    private ClusterImage _image;

    public TopicTotals(ClusterImage image)
    {
        (_image, _nodes) = (image, new NodeTable(image));
        (Replicas, PreferredLeaders) = (_nodes.NewCounts(), _nodes.NewCounts());
        foreach (var topic in image.Topics.Values)
        {
            Add(topic, image);
        }
    }

    /// <summary>The number of partitions in the cluster, not counting internal and hidden topics.</summary>
    public int Partitions { get; private set; }

    /// <summary>The number of replicas on each node, in the order of a <see cref="NodeTable"/>.</summary>
    public int[] Replicas { get; }

    public int[] PreferredLeaders { get; }

    public bool IsCurrentFor(ClusterImage image) => image.Topics == _image.Topics && image.Nodes == _image.Nodes;

    /// <summary>A topic whose name differs at most in '.' and '_'.</summary>
    public string? FindCollision(string name) => _namesInMetrics.GetValueOrDefault(name.Replace('.', '_'));

    /// <param name="image">Differs from the previous one only by this topic.</param>
    public void Add(TopicImage topic, ClusterImage image)
    {
        _image = image;
        _namesInMetrics[topic.Name.Replace('.', '_')] = topic.Name;
        Partitions += topic.IsInternal || topic.IsHidden ? 0 : topic.Partitions.Length;
        foreach (var partition in topic.Partitions)
        {
            _nodes.CountReplicas(partition, Replicas);
            _nodes.CountPreferredLeader(partition, PreferredLeaders);
        }
    }
}
