using System.Buffers;
using System.Buffers.Binary;
using System.IO.Hashing;
using ZstdSharp;

namespace ActorBroker.Connect.MySql.Binlog;

/// <summary>Expands a transaction that MySQL's <c>binlog_transaction_compression</c> has put into one event, an event at a time.</summary>
/// <remarks>That event can have 1 GiB, so only one of its packets is in memory.</remarks>
internal sealed class TransactionPayload : IDisposable
{
    private const int CompressionField = 2, Zstd = 0, TypeAt = 4, SizeAt = 9, EndAt = 13;

    /// <summary>The end of a packet waits for the next one. So the commit is expanded only after the checksum has been compared.</summary>
    private const int ReservedBytes = 64;
    private readonly Decompressor? _decompressor;
    private readonly Crc32? _checksum;
    private readonly long _end;
    private readonly byte[] _input;
    private byte[] _event = new byte[4 * ByteSizes.KiB];
    private int _inputStart, _inputEnd, _filled;
    private long _missingBytes;

    /// <summary>Whether the input is used up. zstd fails if it is called 16 times without progress, as on a slow network.</summary>
    private bool _isStarved;

    public TransactionPayload(in BinlogEvent whole)
        : this(whole.Body.Span, whole.End, whole.Body.Length)
    {
    }

    /// <param name="first">The first of several packets, from the event's header on.</param>
    public TransactionPayload(ReadOnlySpan<byte> first, bool hasChecksum)
        : this(first[BinlogEvent.HeaderBytes..], BinaryPrimitives.ReadUInt32LittleEndian(first[EndAt..]), first.Length + ReservedBytes + 1)
    {
        (AwaitsPacket, _missingBytes) = (true, BinaryPrimitives.ReadUInt32LittleEndian(first[SizeAt..]) - first.Length);
        if (hasChecksum) (_checksum = new()).Append(first);
    }

    private TransactionPayload(ReadOnlySpan<byte> body, long end, int capacity)
    {
        var reader = new EventReader(body);
        var isCompressed = false;
        while (reader.Packed() is not 0 and var field)
        {
            var value = new EventReader(reader.PackedBytes());
            if (field == CompressionField) isCompressed = value.Packed() == Zstd;
        }

        reader.Rest.CopyTo(_input = new byte[capacity]);
        (_decompressor, _end, _inputEnd) = (isCompressed ? new() : null, end, reader.Rest.Length);
    }

    public bool AwaitsPacket { get; private set; }

    public static bool IsAtStartOf(ReadOnlySpan<byte> packet) => (EventType)packet[TypeAt] == EventType.TransactionPayload;

    /// <summary>Call it when <see cref="TryRead"/> has failed. The packet is at most a byte longer than the first.</summary>
    public void Add(ReadOnlySpan<byte> packet, bool isLast)
    {
        // The CRC-32 of any bytes that their own CRC-32 follows.
        const uint Residue = 0x2144DF1C;
        (var kept, _isStarved) = (_inputEnd - _inputStart, false);
        _input.AsSpan(_inputStart, kept).CopyTo(_input);
        packet.CopyTo(_input.AsSpan(kept));
        _checksum?.Append(packet);
        (_inputStart, _inputEnd, _missingBytes, AwaitsPacket) = (0, kept + packet.Length, _missingBytes - packet.Length, !isLast);
        if (isLast ? _missingBytes != 0 : _missingBytes < 0) throw Damaged("it has another size than its header gives");
        if (!isLast || _checksum is null) return;
        _inputEnd -= BinlogEvent.ChecksumBytes;
        if (_checksum.GetCurrentHashAsUInt32() != Residue) throw Damaged("it has a wrong checksum");
    }

    /// <returns>False if the next packet is due, and after the last event.</returns>
    public bool TryRead(out BinlogEvent next)
    {
        (next, var hasChecksum) = (default, false);
        if (_isStarved || !TryFill(BinlogEvent.HeaderBytes)) return false;
        var size = BinaryPrimitives.ReadInt32LittleEndian(_event.AsSpan(SizeAt));
        if (size is < BinlogEvent.HeaderBytes or > BinlogEvent.BytesMax) throw Damaged($"an event has {size} bytes");
        if (!TryFill(size)) return false;
        (next, _filled) = (BinlogEvent.Parse(_event.AsMemory(0, size), ref hasChecksum) with { End = _end }, 0);
        return true;
    }

    public void Dispose() => _decompressor?.Dispose();

    private bool TryFill(int size)
    {
        while (_filled < size)
        {
            // The buffer grows with the bytes that really follow, whatever the header claims.
            if (_filled == _event.Length) Array.Resize(ref _event, (int)Math.Min(size, 2L * _filled));
            var input = _input.AsSpan(_inputStart, Math.Max(0, _inputEnd - _inputStart - (AwaitsPacket ? ReservedBytes : 0)));
            var output = _event.AsSpan(_filled..Math.Min(size, _event.Length));
            var (read, written) = Expand(input, output);
            (_inputStart, _filled) = (_inputStart + read, _filled + written);
            _isStarved = read + written == 0;
            if (_isStarved) return AwaitsPacket || _filled == 0 ? false : throw Damaged("it ends inside an event");
        }

        return true;
    }

    private (int Read, int Written) Expand(ReadOnlySpan<byte> input, Span<byte> output)
    {
        if (_decompressor is not null)
        {
            var status = _decompressor.UnwrapStream(input, output, out var read, out var written);
            return status == OperationStatus.InvalidData ? throw Damaged("it is not valid zstd") : (read, written);
        }

        var count = Math.Min(input.Length, output.Length);
        input[..count].CopyTo(output);
        return (count, count);
    }

    private InvalidDataException Damaged(string why) =>
        EventReader.Malformed($"the compressed transaction before offset {_end} is damaged: {why}");
}
