using ActorBroker.Log;

namespace ActorBroker.Client.Producing;

/// <summary>Pools the buffers of full-size batches. Small batches get exact-size buffers, which are not pooled.</summary>
/// <remarks>Thread-safe. Its size is bounded by the peak use of the producer's buffer.</remarks>
internal sealed class BatchPool(int batchBytes)
{
    private readonly Lock _gate = new();
    private readonly Stack<byte[]> _free = [];

    /// <param name="bytesExpected">The estimated batch size.</param>
    public byte[] Rent(int bytesExpected)
    {
        if (bytesExpected <= batchBytes / 2)
        {
            return GC.AllocateUninitializedArray<byte>(Math.Max(bytesExpected, BatchView.HeaderBytes));
        }

        lock (_gate)
        {
            if (_free.TryPop(out var buffer))
            {
                return buffer;
            }
        }

        return GC.AllocateUninitializedArray<byte>(batchBytes);
    }

    /// <summary>The caller must not use the buffer afterwards.</summary>
    public void Return(byte[] buffer)
    {
        if (buffer.Length != batchBytes)
        {
            return;
        }

        lock (_gate)
        {
            _free.Push(buffer);
        }
    }
}
