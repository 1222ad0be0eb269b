namespace ActorBroker.Connect.Tables;

/// <summary>Holds the variable-length values of a batch in chunks, and counts the batch's memory.</summary>
/// <remarks>A handle has 19 bits for the chunk, 16 for the start in it and 29 for the length.</remarks>
internal sealed class ByteArena
{
    private const int LengthBits = 29, StartBits = 16, ChunkBytes = 1 << StartBits;
    private readonly List<byte[]> _chunks = [[]];
    private int _open;
    private int _used;

    public long AllocatedBytes { get; set; }

    public ReadOnlyMemory<byte> this[long handle] => new(
        _chunks[(int)(handle >>> (LengthBits + StartBits))], (ushort)(handle >> LengthBits), (int)(handle & ((1 << LengthBits) - 1)));

    /// <summary>Subtracting from the handle shortens the value.</summary>
    public Span<byte> Allocate(int length, out long handle)
    {
        Check.That(length < 1 << LengthBits);
        var isLarge = length > ChunkBytes / 4;
        if (!isLarge && _used + length >= _chunks[_open].Length) (_open, _used) = (AddChunk(ChunkBytes), 0);
        var (chunk, start) = isLarge ? (AddChunk(length), 0) : (_open, _used);
        _used += isLarge ? 0 : length;
        handle = ((long)chunk << (LengthBits + StartBits)) | ((long)start << LengthBits) | (uint)length;
        return _chunks[chunk].AsSpan(start, length);
    }

    private int AddChunk(int length)
    {
        AllocatedBytes += length;
        _chunks.Add(GC.AllocateUninitializedArray<byte>(length));
        return _chunks.Count - 1;
    }
}
