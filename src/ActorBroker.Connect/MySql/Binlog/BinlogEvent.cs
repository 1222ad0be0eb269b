using System.Buffers.Binary;
using System.IO.Compression;
using System.IO.Hashing;

namespace ActorBroker.Connect.MySql.Binlog;

/// <summary>The type codes of MySQL, and from 160 those of MariaDB.</summary>
internal enum EventType : byte
{
    Query = 2, Stop = 3, Rotate = 4, IntVariable = 5, AppendBlock = 9, DeleteFile = 11, Random = 13, UserVariable = 14,
    FormatDescription = 15, Xid = 16, BeginLoad = 17, ExecuteLoad = 18, TableMap = 19, WriteRowsV1 = 23, UpdateRowsV1 = 24,
    DeleteRowsV1 = 25, Incident = 26, Heartbeat = 27, RowsQuery = 29, WriteRows = 30, UpdateRows = 31, DeleteRows = 32, Gtid = 33,
    AnonymousGtid = 34, PreviousGtids = 35, TransactionContext = 36, ViewChange = 37, XaPrepare = 38, PartialUpdateRows = 39,
    TransactionPayload = 40, TaggedGtid = 42, AnnotateRows = 160, Checkpoint = 161, MariaDbGtid = 162, GtidList = 163,
    StartEncryption = 164, CompressedQuery = 165, CompressedWriteRowsV1 = 166, CompressedUpdateRowsV1 = 167, CompressedDeleteRowsV1 = 168,
    CompressedWriteRows = 169, CompressedUpdateRows = 170, CompressedDeleteRows = 171,
}

/// <param name="Seconds">Its Unix time.</param>
/// <param name="End">The offset of the next event in the file; 0 if the event is not from a file.</param>
/// <param name="Body">Without header and checksum. Valid until the next event is read.</param>
internal readonly record struct BinlogEvent(EventType Type, uint Seconds, uint ServerId, uint Size, long End, int Flags, Memory<byte> Body)
{
    public const int HeaderBytes = 19, ChecksumBytes = 4;

    /// <summary>The largest <c>max_allowed_packet</c>, which limits an event.</summary>
    public const int BytesMax = 1 << 30;

    /// <summary>Whether it has no effect on rows, transactions and positions, or only prepares a statement that follows.</summary>
    public bool IsIgnorable => (Flags & 0x80) != 0 || Type is EventType.Stop or EventType.IntVariable or EventType.AppendBlock
        or EventType.DeleteFile or EventType.Random or EventType.UserVariable or EventType.BeginLoad or EventType.RowsQuery
        or EventType.PreviousGtids or EventType.TransactionContext or EventType.ViewChange or EventType.AnnotateRows
        or EventType.Checkpoint or EventType.GtidList or EventType.StartEncryption;

    public bool BeginsTransaction => Type is EventType.Gtid or EventType.TaggedGtid or EventType.MariaDbGtid;

    public bool HasRows => Type is (>= EventType.WriteRowsV1 and <= EventType.DeleteRowsV1) or EventType.PartialUpdateRows
        or (>= EventType.WriteRows and <= EventType.DeleteRows)
        or (>= EventType.CompressedWriteRowsV1 and <= EventType.CompressedDeleteRows);

    public long Start => End - Size;

    /// <summary>Tells the event from one that another history has in its place. The server edits the body of a format
    /// description.</summary>
    public ulong Fingerprint => XxHash3.HashToUInt64(Type == EventType.FormatDescription ? [] : Body.Span, Seconds);

    /// <param name="hasChecksum">Whether events end with a checksum. A format description sets it for those that follow.</param>
    public static BinlogEvent Parse(Memory<byte> bytes, ref bool hasChecksum)
    {
        var reader = new EventReader(bytes.Span);
        var (seconds, type, server) = ((uint)reader.LittleEndian(4), (EventType)reader.Byte(), (uint)reader.LittleEndian(4));
        var (size, end, flags) = ((uint)reader.LittleEndian(4), (uint)reader.LittleEndian(4), (int)reader.LittleEndian(2));
        var isFormat = type == EventType.FormatDescription;
        var trailer = isFormat ? ChecksumBytes + 1 : hasChecksum ? ChecksumBytes : 0;
        if (size != bytes.Length || reader.Rest.Length < trailer)
        {
            throw EventReader.Malformed($"an event has {bytes.Length} of {size} bytes");
        }

        if (isFormat)
        {
            hasChecksum = bytes.Span[^trailer] == 1;
        }
        else if (hasChecksum
            && Crc32.HashToUInt32(bytes.Span[..^trailer]) != BinaryPrimitives.ReadUInt32LittleEndian(bytes.Span[^trailer..]))
        {
            throw EventReader.Malformed($"the event before offset {end} has a wrong checksum");
        }

        return new(type, seconds, server, size, end, flags, bytes[HeaderBytes..^trailer]);
    }

    /// <summary>Expands the statement or rows of an event that MariaDB's <c>log_bin_compress</c> has compressed.</summary>
    public static byte[] Inflate(ReadOnlySpan<byte> bytes)
    {
        const int RatioMax = 1032;
        var reader = new EventReader(bytes);
        var length = reader.BigEndian(reader.Byte() & 7);
        if (length > Math.Min(BytesMax, (long)bytes.Length * RatioMax)) throw EventReader.Malformed($"an event expands to {length} bytes");
        using var stream = new ZLibStream(new MemoryStream(reader.Rest.ToArray()), CompressionMode.Decompress);
        var plain = new byte[length];
        try
        {
            stream.ReadExactly(plain);
            return plain;
        }
        catch (IOException cause)
        {
            throw EventReader.Malformed(cause.Message);
        }
    }
}
