namespace ActorBroker.Streams.Tasks;

/// <summary>A subtopology: the connected operators between source topics and sink topics. It runs as one task per partition.</summary>
/// <remarks>Joining or merging streams unites their subtopologies (union-find).</remarks>
internal sealed class Subtopology
{
    private Subtopology? _parent;
    private string? _coPartitionedFor;

    /// <summary>The subtopology into which this one was merged, or itself.</summary>
    public Subtopology Root => _parent?.Root ?? this;

    /// <summary>The first operator that requires the source topics to be co-partitioned, or null.</summary>
    public string? CoPartitionedFor => Root._coPartitionedFor;

    public void RequireCoPartitioning(string @operator) => Root._coPartitionedFor ??= @operator;

    public void Unite(Subtopology other)
    {
        if (Root != other.Root)
        {
            Root._coPartitionedFor ??= other.Root._coPartitionedFor;
            other.Root._parent = Root;
        }
    }
}
