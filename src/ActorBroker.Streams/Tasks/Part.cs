namespace ActorBroker.Streams.Tasks;

/// <summary>Operators that work on the same partition together: all between the topics that are read and those that are written. Each of its partitions is a task.</summary>
/// <remarks>Streams that are joined or merged bring their parts together, which are one from then on.</remarks>
internal sealed class Part
{
    private Part? _in;
    private string? _needs;

    /// <summary>The part that this one belongs to by now.</summary>
    public Part Root => _in?.Root ?? this;

    /// <summary>The operator for which its topics have to have equal numbers of partitions, as it finds keys in all of them; null: none.</summary>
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
