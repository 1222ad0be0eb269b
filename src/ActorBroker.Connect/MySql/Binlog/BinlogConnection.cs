using System.Buffers.Binary;
using System.Text;

namespace ActorBroker.Connect.MySql.Binlog;

/// <summary>The server refused or ended the transfer of its binlog.</summary>
internal sealed class BinlogRefusedException(int code, string message) : Exception(message)
{
    public bool IsAccessDenied => code is 1045 or 1227;

    /// <summary>The server does not have the requested position, or cannot read on from it.</summary>
    public bool IsUnreadable => code == 1236;

    /// <summary>The next transaction has no GTID.</summary>
    public bool IsAnonymous => IsUnreadable && Message.Contains("anonymous transaction", StringComparison.Ordinal);

    public bool IsEnd => code == 0;
}

/// <summary>Receives the binlog as a replica does.</summary>
/// <remarks>MySqlConnector opens the connection, so that TLS and every authentication method work as they do for queries. It has no API
/// for the replication commands, so this class then takes over the session's stream.</remarks>
internal sealed class BinlogConnection(MySqlDatabase session, TimeProvider clock) : IAsyncDisposable
{
    private const int PacketHeaderBytes = 4, PacketBytesMax = 0xFFFFFF, BufferBytes = 256 * ByteSizes.KiB, FirstEventOffset = 4;
    private const byte DumpCommand = 0x12, DumpGtidCommand = 0x1E;

    /// <summary>An idle server sends a heartbeat five times a second, but may be silent while it searches a file for a GTID.</summary>
    private static readonly TimeSpan SilenceMax = TimeSpan.FromMinutes(2);
    private readonly MySqlDatabase _database = session;
    private Stream? _stream;
    private byte[] _buffer = new byte[BufferBytes];
    private int _start, _end;
    private bool _hasChecksum = true;
    private Task<int>? _reading;

    /// <summary>The packets so far of an event that needs several.</summary>
    private MemoryStream? _parts;
    private TransactionPayload? _payload;
    private BinlogOffsets _offsets = new(BinlogPlace.None);

    /// <summary>A request has only 32 bits for its offset, so one for a later place begins with the file, and skips up to here.</summary>
    private long _skippedEnd;

    /// <summary>Requests the transactions that are not in a set, and those that will follow.</summary>
    /// <param name="reached">A place before which the set has all transactions.</param>
    public async Task StartAsync(GtidSet after, BinlogPlace reached, CancellationToken ct)
    {
        _offsets = new(reached);
        if (after is not MySqlGtidSet set)
        {
            await _database.QueryAsync("SET @slave_connect_state = ?, @slave_gtid_strict_mode = 1", ct, $"{after}");
            await SendAsync([DumpCommand, .. Number(FirstEventOffset, 4), .. Number(0, 2), .. ReplicaId()], ct);
            return;
        }

        var gtids = set.ToBytes();
        await SendAsync(
            [DumpGtidCommand, .. Number(0, 2), .. ReplicaId(), .. Number(0, 4), .. Number(FirstEventOffset, 8), .. Number(gtids.Length, 4),
                .. gtids],
            ct);
    }

    /// <summary>Requests the events from a place to the present end of the binlog.</summary>
    public Task StartAsync(BinlogPlace place, CancellationToken ct)
    {
        const int StopsAtEnd = 1;
        if (place.Offset > uint.MaxValue) (_skippedEnd, place) = (place.Offset, place with { Offset = FirstEventOffset });
        return SendAsync(
            [DumpCommand, .. Number(place.Offset, 4), .. Number(StopsAtEnd, 2), .. ReplicaId(), .. Encoding.UTF8.GetBytes(place.File)], ct);
    }

    /// <summary>Reads the one event at a place. At the start of a file, that is its format description.</summary>
    /// <exception cref="BinlogRefusedException">There is no event.</exception>
    public async Task<BinlogEvent> ReadAtAsync(BinlogPlace place, CancellationToken ct)
    {
        await StartAsync(place, ct);
        while (true)
        {
            if (!TryRead(out var next)) await WaitAsync(ct);
            else if (next.Type == EventType.FormatDescription ? place.Offset == FirstEventOffset : next.End > place.Offset) return next;
        }
    }

    /// <returns>False if the next event has not arrived yet.</returns>
    public bool TryRead(out BinlogEvent next)
    {
        while (TryReadEvent(out next))
        {
            if (_offsets.EndOf(next) is var end && end != next.End) next = next with { End = end };
            if (next.Type == EventType.Rotate && end != 0) _skippedEnd = 0;
            if (end == 0 || end > _skippedEnd || next.Type == EventType.FormatDescription) return true;
        }

        return false;
    }

    /// <summary>Waits for more bytes after <see cref="TryRead"/> has failed.</summary>
    public async Task WaitAsync(CancellationToken ct)
    {
        try
        {
            await _reading!.WaitAsync(SilenceMax, clock, ct);
        }
        catch (TimeoutException)
        {
            throw new ConnectorException($"the server has sent neither events nor heartbeats for {SilenceMax.TotalSeconds} s");
        }
        catch (IOException cause)
        {
            throw new ConnectorException("the server closed the connection", cause);
        }
    }

    public async ValueTask DisposeAsync()
    {
        _payload?.Dispose();
        _parts?.Dispose();
        if (_stream is not null) await _stream.DisposeAsync();
        if (_reading is Task reading) await reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _database.DisposeAsync();
    }

    private static byte[] Number(long value, int size)
    {
        var bytes = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, value);
        return bytes[..size];
    }

    private static BinlogRefusedException ErrorOf(ReadOnlySpan<byte> message) => message is [0xFF, var low, var high, .. var text]
        ? new(low | (high << 8), Encoding.UTF8.GetString(text is [(byte)'#', _, _, _, _, _, .. var rest] ? rest : text))
        : new(0, "the server has ended the binlog");

    /// <summary>The server ends the connection of a replica when another one has the same ID, so each connection has a new one.
    /// <see cref="HashCode"/> is seeded differently in each process.</summary>
    private byte[] ReplicaId() => Number((uint)HashCode.Combine(clock.GetTimestamp()) | 0x8000_0000, 4);

    private async Task SendAsync(byte[] command, CancellationToken ct)
    {
        await _database.QueryAsync("""
            SET @master_binlog_checksum = 'CRC32', @source_binlog_checksum = 'CRC32', @mariadb_slave_capability = 4,
                @master_heartbeat_period = 200000000, @source_heartbeat_period = 200000000, net_write_timeout = 600
            """, ct);
        _stream = _database.TakeStream();
        await _stream.WriteAsync((byte[])[.. Number(command.Length, 3), 0, .. command], ct);
    }

    private bool TryReadEvent(out BinlogEvent next)
    {
        while (true)
        {
            if (_payload is not null && _payload.TryRead(out next)) return true;
            next = default;
            if (_payload is { AwaitsPacket: false })
            {
                _payload.Dispose();
                _payload = null;
            }

            if (!TryReadPacket(out var message)) return false;
            var isPart = message.Length == PacketBytesMax || _parts is not null || _payload is not null;
            if (isPart && !TryJoin(ref message)) continue;
            if (message.Span is not [0, ..]) throw ErrorOf(message.Span);
            next = BinlogEvent.Parse(message[1..], ref _hasChecksum);
            if (next.Type != EventType.TransactionPayload) return true;
            _payload = new(next);
        }
    }

    /// <summary>Takes a packet of an event that needs several.</summary>
    /// <returns>Whether it has replaced the packet with the whole event, which it never does for a compressed transaction.</returns>
    private bool TryJoin(ref Memory<byte> packet)
    {
        var isLast = packet.Length < PacketBytesMax;
        if (_payload is not null) _payload.Add(packet.Span, isLast);
        else if (_parts is null && TransactionPayload.IsAtStartOf(packet.Span[1..])) _payload = new(packet.Span[1..], _hasChecksum);
        else (_parts ??= new()).Write(packet.Span);
        if (_parts?.Length > BinlogEvent.BytesMax + PacketBytesMax) throw EventReader.Malformed("an event has more than 1 GiB");
        if (_parts is null || !isLast) return false;
        (packet, _parts) = (_parts.GetBuffer().AsMemory(0, (int)_parts.Length), null);
        return true;
    }

    private bool TryReadPacket(out Memory<byte> message)
    {
        while (true)
        {
            if (_reading is { IsCompleted: true })
            {
                _end += _reading is { IsCompletedSuccessfully: true, Result: > 0 and var count } ? count
                    : throw new ConnectorException("the server closed the connection", _reading.Exception?.InnerException);
                _reading = null;
            }

            message = default;
            if (_reading is not null) return false;
            var length = _end - _start < PacketHeaderBytes ? 0
                : BinaryPrimitives.ReadInt32LittleEndian(_buffer.AsSpan(_start)) & PacketBytesMax;
            if (_end - _start < PacketHeaderBytes + length)
            {
                BeginRead(PacketHeaderBytes + length);
                continue;
            }

            message = _buffer.AsMemory(_start + PacketHeaderBytes, length);
            _start += PacketHeaderBytes + length;
            return true;
        }
    }

    /// <param name="needed">The size of the incomplete packet.</param>
    private void BeginRead(int needed)
    {
        var size = Math.Max(needed, _payload is null ? BufferBytes : _buffer.Length);
        var buffer = _buffer.Length == size ? _buffer : new byte[size];
        if (_start > 0 || buffer != _buffer) _buffer.AsSpan(_start.._end).CopyTo(buffer);
        (_buffer, _start, _end) = (buffer, 0, _end - _start);
        _reading = _stream!.ReadAsync(_buffer.AsMemory(_end)).AsTask();
    }
}
