namespace ActorBroker.Log;

/// <summary>A request to make a log's end durable in the shared log. The log's owner begins and completes it, and
/// <see cref="SharedLogWriter"/> runs it.</summary>
/// <param name="flushedBytes">So much of the segment is durable by itself.</param>
/// <param name="bytes">The segment's size at <paramref name="end"/>.</param>
internal sealed class SharedFlush(SharedLogEnrollment owner, SharedTail tail, int flushedBytes, int bytes, Offset end)
{
    /// <summary>Everything before this offset is durable if <see cref="IsDone"/>.</summary>
    public Offset End => end;

    /// <summary>False if the shared log has declined or failed. The log must then flush by itself.</summary>
    public bool IsDone { get; internal set; }

    internal SharedLogEnrollment Owner => owner;

    internal SharedTail Tail => tail;

    internal int FlushedBytes => flushedBytes;

    internal int Bytes => bytes;
}
