using ActorBroker.Limits;

namespace ActorBroker.Partitions.Keys;

/// <summary>Reserves the records of one read by key in the node's memory for responses, before its partitions copy them.</summary>
/// <remarks>Thread-safe. Each thread can exceed the limits by one record, so that a record of any size can be read.</remarks>
internal sealed class KeyReplyMemory(SharedLimit replies)
{
    /// <summary>Shared by the keys of a request.</summary>
    public const int BytesMax = 2 * ByteSizes.MiB;

    private readonly LimitShare _share = new(replies);
    private volatile bool _isClosed;

    public bool IsFull => _isClosed || _share.Held >= BytesMax;

    /// <summary>Why a key is left to another request.</summary>
    public string WhyRefused =>
        IsFull ? "the response is full" : $"the node's {replies.Max} bytes for responses are in use (broker.kafka.reply-bytes-total-max)";

    public bool TryTake(int bytes)
    {
        if (IsFull) return false;
        if (replies.IsFull) return _share.TakeReserved(bytes) > 0;
        _share.ForceAcquire(bytes);
        return true;
    }

    /// <summary>Releases the memory, and ends the reads that are still pending.</summary>
    public void Close()
    {
        _isClosed = true;
        _share.Close();
    }
}
