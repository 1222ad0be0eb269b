namespace ActorBroker.Client.Consuming;

/// <summary>A round-robin queue of the partitions with buffered data. Each yields one chunk per turn.</summary>
internal sealed class ReadyPartitionQueue
{
    private readonly Queue<AssignedPartition> _turns = new();

    /// <summary>Queues the partition if it has data to deliver.</summary>
    public void Offer(AssignedPartition partition)
    {
        if (!partition.IsQueued && MayGive(partition))
        {
            partition.IsQueued = true;
            _turns.Enqueue(partition);
        }
    }

    /// <summary>Returns the next chunk, or null if none is buffered.</summary>
    public Chunk? Take()
    {
        while (_turns.TryDequeue(out var partition))
        {
            partition.IsQueued = false;
            if (!MayGive(partition))
            {
                continue;
            }

            var chunk = partition.Chunks.First!.Value;
            partition.Chunks.RemoveFirst();
            Offer(partition);
            return chunk;
        }

        return null;
    }

    /// <summary>Puts an unfinished chunk back at the front of its partition.</summary>
    public void PutBack(Chunk chunk)
    {
        chunk.Of.Chunks.AddFirst(chunk);
        Offer(chunk.Of);
    }

    private static bool MayGive(AssignedPartition partition) => !partition.IsGone && !partition.IsPaused && partition.Chunks.Count > 0;
}
