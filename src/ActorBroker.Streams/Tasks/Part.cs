namespace ActorBroker.Streams.Tasks;

/// <summary>A subtopology: the connected operators between source topics and sink topics. It runs as one task per partition.</summary>
/// <remarks>Joining or merging streams unites their subtopologies (union-find).</remarks>
internal sealed class Part
{
    private Part? _in;
    private string? _needs;

    /// <summary>The subtopology into which this one was merged, or itself.</summary>
    public Part Root => _in?.Root ?? this;

    /// <summary>The first operator that requires the source topics to be co-partitioned, or null.</summary>
    public string? Needs => Root._needs;

    public void NeedKeysTogether(string @operator) => Root._needs ??= @operator;

    public void Unite(Part other)
    {
        if (Root != other.Root)
        {
            Root._needs ??= other.Root._needs;
            other.Root._in = Root;
        }
    }
}
