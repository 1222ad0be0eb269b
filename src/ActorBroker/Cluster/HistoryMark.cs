using System.Collections.Immutable;
using ActorBroker.Raft;
using static System.Buffers.Binary.BinaryPrimitives;

namespace ActorBroker.Cluster;

/// <summary>A committed point in the metadata log. It is kept outside the metadata, in each data directory and in the object store, so that
/// a cluster whose history lacks it knows that it has gone back in time.</summary>
/// <param name="Version">See <see cref="ClusterImage.Version"/>.</param>
/// <param name="Epoch">The epoch of the record before that offset.</param>
internal sealed record HistoryMark(Guid ClusterId, long Version, int Epoch, long ProducerIdsEnd)
{
    public const int Bytes = ContentBytes + 4;

    private const int ContentBytes = 36;

    /// <returns>Null if the bytes are missing or damaged, which is no evidence either way.</returns>
    public static HistoryMark? Decode(ReadOnlySpan<byte> bytes) =>
        bytes.Length >= Bytes && ReadUInt32LittleEndian(bytes[ContentBytes..]) == Log.Crc32C.Of(bytes[..ContentBytes])
            ? new(
                new Guid(bytes[..16]), ReadInt64LittleEndian(bytes[16..]), ReadInt32LittleEndian(bytes[24..]),
                ReadInt64LittleEndian(bytes[28..]))
            : null;

    public byte[] Encode()
    {
        var bytes = new byte[Bytes];
        ClusterId.ToByteArray().CopyTo(bytes, 0);
        WriteInt64LittleEndian(bytes.AsSpan(16), Version);
        WriteInt32LittleEndian(bytes.AsSpan(24), Epoch);
        WriteInt64LittleEndian(bytes.AsSpan(28), ProducerIdsEnd);
        WriteUInt32LittleEndian(bytes.AsSpan(ContentBytes), Log.Crc32C.Of(bytes.AsSpan(0, ContentBytes)));
        return bytes;
    }
}

/// <summary>The committed history of the metadata log, as far as one node has applied it.</summary>
internal sealed record AppliedHistory(MetadataState State, ImmutableArray<EpochStart> Epochs)
{
    public HistoryMark End => new(State.Image.ClusterId, State.Image.Version, EpochBefore(State.Image.Version), State.ProducerIdsEnd);

    public bool Contains(HistoryMark mark) => mark.Version <= State.Image.Version && EpochBefore(mark.Version) == mark.Epoch;

    public int EpochBefore(long offset) => Epochs.LastOrDefault(each => each.StartOffset < offset).Epoch;
}
