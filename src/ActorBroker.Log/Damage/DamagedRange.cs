namespace ActorBroker.Log;

/// <summary>Adjacent batches of one segment that failed verification or are missing.</summary>
/// <param name="From">The first offset.</param>
/// <param name="End">The offset after the last one.</param>
/// <param name="File">The path of the segment.</param>
/// <param name="Position">The first damaged batch's position in the file.</param>
/// <param name="Bytes">The distance to the next intact batch; 0 if the file ends too early.</param>
/// <param name="Reason">What is wrong with the first batch.</param>
internal sealed record DamagedRange(Offset From, Offset End, string File, int Position, int Bytes, string Reason)
{
    /// <summary>The batches are as they were written, but their records cannot be decoded. Every replica normally has the same.</summary>
    public bool IsUndecodable { get; internal init; }

    /// <summary>The batches never reached the segment, so no copy of that file has them.</summary>
    public bool WasInSharedLog { get; internal init; }

    public bool Overlaps(Offset from, Offset end) => From < end && from < End;

    public override string ToString() => From == End ? $"{File} (byte {Position}: {Reason})"
        : WasInSharedLog ? $"offsets {From}..{End + -1} ({Reason})"
        : $"offsets {From}..{End + -1} ({File}, byte {Position}: {Reason})";
}
