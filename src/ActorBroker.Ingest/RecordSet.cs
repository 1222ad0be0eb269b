using System.Buffers.Binary;

namespace ActorBroker.Ingest;

/// <summary>The records of one request, in its memory, and an account of the items that can never be stored.</summary>
/// <remarks>Owner: the request; one thread at a time.</remarks>
internal sealed class RecordSet(RequestMemory memory)
{
    /// <summary>Fits a topic's default <c>max.message.bytes</c>.</summary>
    public const int RecordBytesMax = 1_000_000;

    /// <summary>How deep an item's objects and arrays may be nested.</summary>
    public const int DepthMax = 32;

    /// <summary>An item that cannot be parsed costs an exception, so a request cannot have any number of them.</summary>
    public const int RejectedMax = 10_000;

    public const int SamplesMax = 10, SampleBytesMax = 4 * ByteSizes.KiB;

    /// <summary>In a chunk, each record is the lengths of its key and its value, and then both.</summary>
    private const int HeaderBytes = 2 * sizeof(int);
    private const int FirstChunkBytes = 2 * ByteSizes.KiB, ChunkBytesMax = 256 * ByteSizes.KiB;

    private readonly List<ArraySegment<byte>> _chunks = [];
    private readonly List<(string Reason, byte[] Start)> _samples = [];

    /// <summary>The topic is compacted, and so refuses a record without a key.</summary>
    public bool RequiresKeys { get; set; }

    public int Count { get; private set; }

    /// <summary>The size of all keys and values.</summary>
    public long Bytes { get; private set; }

    public int Rejected { get; private set; }

    /// <summary>Why the first item was rejected; null if none was.</summary>
    public string? FirstReason { get; private set; }

    /// <summary>The first few rejected items, each cut to <see cref="SampleBytesMax"/>.</summary>
    public IReadOnlyList<(string Reason, byte[] Start)> Samples => _samples;

    /// <param name="key">Empty for none.</param>
    /// <exception cref="HttpRefusal">There is no memory for it.</exception>
    public void Add(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        if (key.Length + value.Length > RecordBytesMax || (key.IsEmpty && RequiresKeys))
        {
            memory.Reserve(key.Length + value.Length);    // bounds the work for many small items of one huge resource
            Reject(key.IsEmpty && RequiresKeys
                ? "its record has no key, which a topic with cleanup.policy=compact needs"
                : $"its record has {key.Length + value.Length} bytes, and the limit is {RecordBytesMax}");
            return;
        }

        var record = Append(HeaderBytes + key.Length + value.Length);
        BinaryPrimitives.WriteInt32LittleEndian(record, key.Length);
        BinaryPrimitives.WriteInt32LittleEndian(record[sizeof(int)..], value.Length);
        key.CopyTo(record[HeaderBytes..]);
        value.CopyTo(record[(HeaderBytes + key.Length)..]);
        (Count, Bytes) = (Count + 1, Bytes + key.Length + value.Length);
    }

    /// <param name="reason">A clause about the item, such as "its type is missing".</param>
    /// <param name="item">Its text, if a sample of it should be kept.</param>
    /// <exception cref="HttpRefusal">Too many items are rejected.</exception>
    public void Reject(string reason, ReadOnlySpan<byte> item = default)
    {
        FirstReason ??= reason;
        if (++Rejected > RejectedMax)
        {
            throw HttpRefusal.BadRequest($"More than {RejectedMax} items are invalid, the first because {FirstReason}.");
        }

        if (!item.IsEmpty && _samples.Count < SamplesMax) _samples.Add((reason, item[..Math.Min(item.Length, SampleBytesMax)].ToArray()));
    }

    /// <summary>Counts records as rejected that the broker has refused for good.</summary>
    public void RejectWritten(int count, string reason) =>
        (Count, Rejected, FirstReason) = (Count - count, Rejected + count, FirstReason ?? reason);

    /// <summary>They are valid until the request's memory is disposed. An empty key stands for none.</summary>
    public IEnumerable<(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value)> All()
    {
        foreach (var chunk in _chunks)
        {
            for (var rest = chunk.AsMemory(); !rest.IsEmpty;)
            {
                var keyEnd = HeaderBytes + BinaryPrimitives.ReadInt32LittleEndian(rest.Span);
                var valueEnd = keyEnd + BinaryPrimitives.ReadInt32LittleEndian(rest.Span[sizeof(int)..]);
                yield return (rest[HeaderBytes..keyEnd], rest[keyEnd..valueEnd]);
                rest = rest[valueEnd..];
            }
        }
    }

    private Span<byte> Append(int bytes)
    {
        if (_chunks is not [.., var last] || last.Count + bytes > last.Array!.Length)
        {
            var usual = (int)Math.Clamp(2 * Bytes, FirstChunkBytes, ChunkBytesMax);
            _chunks.Add(last = new(memory.Rent(Math.Max(usual, bytes)), 0, 0));
        }

        _chunks[^1] = new(last.Array!, 0, last.Count + bytes);
        return last.Array.AsSpan(last.Count, bytes);
    }
}
