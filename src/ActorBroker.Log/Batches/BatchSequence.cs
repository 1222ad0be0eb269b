namespace ActorBroker.Log;

/// <summary>Iterates over consecutive batches, as in a fetch response. Allocates nothing and never throws.</summary>
/// <remarks>A response may end with a partial batch, which ends the iteration without an error.
/// <code>
/// var batches = new BatchSequence(bytes, batchBytesMax);
/// while (batches.MoveNext()) Use(batches.Current);
/// if (batches.Error != BatchError.None) …
/// </code></remarks>
internal ref struct BatchSequence
{
    private readonly ReadOnlySpan<byte> _bytes;
    private readonly int _batchBytesMax;

    /// <param name="bytes">Zero or more batches, of which the last may be truncated.</param>
    /// <param name="batchBytesMax">Largest whole batch accepted, in bytes.</param>
    public BatchSequence(ReadOnlySpan<byte> bytes, int batchBytesMax)
    {
        _bytes = bytes;
        _batchBytesMax = batchBytesMax;
    }

    /// <summary>The batch that the last <see cref="MoveNext"/> found, its CRC checked.</summary>
    public BatchView Current { get; private set; }

    /// <summary>Why the iteration ended early; <see cref="BatchError.None"/> at the end of the bytes and at a truncated last
    /// batch.</summary>
    public BatchError Error { get; private set; }

    /// <summary>The size of the valid batches so far. Any bytes after the last one are partial or corrupt.</summary>
    public int BytesRead { get; private set; }

    /// <summary>Moves to the next complete batch. False at the end, at a truncated last batch, and after an error.</summary>
    public bool MoveNext()
    {
        if (Error != BatchError.None) return false;
        var error = BatchView.Read(_bytes[BytesRead..], _batchBytesMax, out var batch);
        if (error != BatchError.None)
        {
            Error = error == BatchError.Incomplete ? BatchError.None : error;
            return false;
        }

        Current = batch;
        BytesRead += batch.SizeInBytes;
        return true;
    }

    /// <summary>For <c>foreach</c>, which iterates over a copy: call <see cref="MoveNext"/> directly to see the error.</summary>
    public readonly BatchSequence GetEnumerator() => this;
}
