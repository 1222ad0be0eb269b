using ActorBroker.Log;

namespace ActorBroker.Client.Producing;

/// <summary>Pools the buffers of full-size batches. Small batches get exact-size buffers, which are not pooled.</summary>
/// <remarks>Thread-safe. Its size is bounded by the peak use of the producer's buffer.</remarks>
internal sealed class BatchPool(int batchBytes)
{
    private readonly Lock _gate = new();
    private readonly Stack<byte[]> _free = [];
    private int _rented;

    /// <param name="bytesExpected">The estimated batch size.</param>
    public byte[] Rent(int bytesExpected)
    {
        if (bytesExpected <= batchBytes / 2)
        {
            return GC.AllocateUninitializedArray<byte>(Math.Max(bytesExpected, BatchView.HeaderBytes));
        }

        lock (_gate)
        {
            _rented++;
            if (_free.TryPop(out var buffer))
            {
                return buffer;
            }
        }

        return GC.AllocateUninitializedArray<byte>(batchBytes);
    }

    /// <summary>The caller must not use the buffer afterwards.</summary>
    /// <remarks>A small batch can grow to the full size. The pool takes back only as many buffers as it has given out, because it would
    /// otherwise keep one for each such batch.</remarks>
    public void Return(byte[] buffer)
    {
        BufferChecks.Overwrite(buffer);
        if (buffer.Length != batchBytes)
        {
            return;
        }

        lock (_gate)
        {
            Check.That(!BufferChecks.AreOn || !_free.Contains(buffer), "a batch's buffer is released only once");
            if (_rented > 0)
            {
                _rented--;
                _free.Push(buffer);
            }
        }
    }
}
