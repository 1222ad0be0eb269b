using System.Runtime.InteropServices;

namespace ActorBroker.Log.Delayed;

/// <summary>The index entry of a delayed record: 40 bytes, stored in its memory layout. Ordered by due time, then by log order.</summary>
/// <param name="DueMs">Since 1970.</param>
/// <param name="Batch">Offset of the batch that holds it.</param>
/// <param name="Since">Offset at which it began to wait: of its batch, or of the marker that committed it.</param>
/// <param name="At">Where its entry begins in the batch, in bytes.</param>
/// <param name="Length">Of its entry, in bytes.</param>
/// <param name="BatchPosition">Where the batch was in its segment; compaction moves it.</param>
/// <param name="Crc">Of its entry.</param>
[StructLayout(LayoutKind.Sequential)]
internal readonly record struct WaitingRecord(long DueMs, long Batch, long Since, int At, int Length, int BatchPosition, uint Crc)
    : IComparable<WaitingRecord>
{
    public const int Bytes = 40;

    public int CompareTo(WaitingRecord other) =>
        DueMs != other.DueMs ? DueMs.CompareTo(other.DueMs)
        : Batch != other.Batch ? Batch.CompareTo(other.Batch)
        : At.CompareTo(other.At);
}
