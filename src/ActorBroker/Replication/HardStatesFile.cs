using System.Buffers.Binary;
using System.Numerics;
using System.Text;
using ActorBroker.Log;

namespace ActorBroker.Replication;

/// <summary>
/// The file format of <see cref="HardStates"/>.
/// <code>
/// file   "ABSTATE3" | base end int64 | generation int64 | crc32c uint32 (of these) | events
/// event  length int32 (of the body) | checksum uint32 | write int64 | body
/// body   is whole byte | sequence number int64 | serializer int32 | id bytes uint16 | manifest bytes uint16 | id, manifest UTF-8 | payload
/// </code>
/// All numbers are little endian. The part up to the base end was written atomically, with one complete state per actor. The rest was
/// appended; <c>write</c> is the start position of the write that included the event. That distinguishes a torn last write, which was never
/// acknowledged, from corruption of durable data.
/// </summary>
/// <remarks>Each compaction begins a generation. An event's checksum is the CRC-32C of what follows it, mixed with the generation and the
/// position, so an event that a misdirected write has put elsewhere is invalid. The mix is linear: damage to the last 16 bytes of
/// such an event can cancel it. So an event after a gap needs further evidence of its position. If it has taken exactly the place of
/// another event, only the other copy shows the damage. Generation 0 has a plain CRC.</remarks>
internal sealed class HardStatesFile
{
    public const int HeaderBytes = 28;

    private const int FrameBytes = 16;
    private const int BodyBytesMin = 17;
    private const int BodyBytesMax = 16 * ByteSizes.MiB;
    private static ReadOnlySpan<byte> Magic => "ABSTATE3"u8;

    private HardStatesFile(List<StateEvent> events, long damagedAt, long possiblyStaleBefore, long end) =>
        (Events, DamagedAt, PossiblyStaleBefore, End) = (events, damagedAt, possiblyStaleBefore, end);

    /// <summary>The readable events, in order.</summary>
    public List<StateEvent> Events { get; }

    /// <summary>The position of the first corruption; −1 if all durable data is intact.</summary>
    public long DamagedAt { get; }

    /// <summary>An actor whose last event lies before this position may have had a later one, which was damaged.</summary>
    public long PossiblyStaleBefore { get; }

    /// <summary>The position after the last readable event.</summary>
    public long End { get; }

    /// <summary>The highest generation among the copies.</summary>
    public long Generation { get; private set; }

    public static bool HasIntactHeader(ReadOnlySpan<byte> bytes) => Header.Of(bytes) is not null;

    /// <summary>Reads all valid events; never throws.</summary>
    /// <param name="second">Another copy of the file. Each event is taken from the copy in which it is intact.</param>
    public static HardStatesFile Read(ReadOnlySpan<byte> first, ReadOnlySpan<byte> second = default)
    {
        var (one, other) = (Header.Of(first), Header.Of(second));
        var read = one is null || other is null || one.Generation == other.Generation ? Merge(first, second, one ?? other)
            : one.Generation > other.Generation ? Newer(first, one, second)
            : Newer(second, other, first);
        read.Generation = Math.Max(one?.Generation ?? 0, other?.Generation ?? 0);
        return read;
    }

    /// <summary>Reads the events of a file that has another header, and no generations.</summary>
    /// <param name="baseEnd">Null if that header is damaged.</param>
    public static HardStatesFile ReadWithoutGenerations(ReadOnlySpan<byte> bytes, int headerBytes, long? baseEnd) =>
        Merge(bytes, [], baseEnd is { } end ? new Header(end, Generation: 0) : null, headerBytes);

    /// <summary>Encodes a compacted file.</summary>
    /// <returns>The bytes, and the events with their positions in them.</returns>
    public static (byte[] Bytes, List<StateEvent> Placed) Write(IEnumerable<StateEvent> events, long generation = 1)
    {
        using var file = new MemoryStream();
        file.Write(new byte[HeaderBytes]);
        var placed = Append(file, events, HeaderBytes, HeaderBytes, generation);
        var bytes = file.ToArray();
        Magic.CopyTo(bytes);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(Magic.Length), bytes.Length);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(16), generation);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(24), Crc32C.Of(bytes.AsSpan(0, 24)));
        return (bytes, placed);
    }

    /// <summary>Encodes the events of one write.</summary>
    /// <param name="position">The file position of the first event.</param>
    /// <param name="write">Where the write begins.</param>
    public static List<StateEvent> Append(MemoryStream to, IEnumerable<StateEvent> events, long position, long write, long generation = 1)
    {
        var placed = new List<StateEvent>();
        foreach (var each in events)
        {
            var frame = Frame(each, write, ChecksumSalt(generation, position));
            to.Write(frame);
            placed.Add(each with { Position = position });
            position += frame.Length;
        }

        return placed;
    }

    /// <summary>Reads copies of different generations, which a crash between the two renames of a compaction leaves. Until the newer copy
    /// is appended to, both have the same states, so an intact older copy can replace a damaged newer one.</summary>
    private static HardStatesFile Newer(ReadOnlySpan<byte> newer, Header header, ReadOnlySpan<byte> older)
    {
        var read = Merge(newer, [], header);
        return read.DamagedAt >= 0 && newer.Length == header.BaseEnd && Read(older) is { DamagedAt: < 0 } intact ? intact : read;
    }

    private static HardStatesFile Merge(ReadOnlySpan<byte> first, ReadOnlySpan<byte> second, Header? header, int headerBytes = HeaderBytes)
    {
        var events = new List<StateEvent>();
        var gaps = new List<long>();
        var (baseEnd, generation) = header ?? new Header(headerBytes, Generation: 0);
        var length = Math.Max(first.Length, second.Length);
        var at = Math.Min(headerBytes, length);
        var (durableEnd, end) = (baseEnd, at);
        while (at < length)
        {
            var seal = ChecksumSalt(generation, at);
            var isInFirst = TryRead(first, at, seal, out var read, out var write, out var size);
            if (isInFirst && HasOtherEvent(second, at, seal, first.Slice(at, size)))
            {
                // One checksum fits by chance, and nothing tells which. No torn write explains that.
                gaps.Add(at);
                durableEnd = Math.Max(durableEnd, ++at);
                continue;
            }

            if (isInFirst || TryRead(second, at, seal, out read, out write, out size))
            {
                durableEnd = Math.Max(durableEnd, write);
                var isAtKnownBoundary = at == end || at == write || at + size == baseEnd;
                if (generation == 0 || isAtKnownBoundary || IsPositionConfirmed(first, second, at, size, generation))
                {
                    events.Add(read);
                    end = at += size;
                    continue;
                }
            }

            // A gap that crosses the base end counts in both parts, because only appended events supersede others.
            if (at == end || at == baseEnd) gaps.Add(at);
            at++;
        }

        if (at == end && at < baseEnd)
        {
            gaps.Add(at);
        }

        // What is missing of the last write was never acknowledged.
        gaps.RemoveAll(gap => gap >= durableEnd);
        var damagedAt = gaps.Count > 0 ? gaps[0] : header is null ? 0 : -1;
        return new HardStatesFile(events, damagedAt, gaps.LastOrDefault(gap => gap >= baseEnd), end);
    }

    /// <summary>Whether both copies have the event, or another event follows it.</summary>
    private static bool IsPositionConfirmed(ReadOnlySpan<byte> first, ReadOnlySpan<byte> second, int at, int size, long generation) =>
        (HasEvent(first, at, generation) && HasEvent(second, at, generation))
        || HasEvent(first, at + size, generation) || HasEvent(second, at + size, generation);

    private static bool HasEvent(ReadOnlySpan<byte> copy, int at, long generation) =>
        TryRead(copy, at, ChecksumSalt(generation, at), out _, out _, out _);

    private static bool HasOtherEvent(ReadOnlySpan<byte> copy, int at, uint seal, ReadOnlySpan<byte> frame) =>
        at < copy.Length && !copy[at..].StartsWith(frame) && TryRead(copy, at, seal, out _, out _, out _);

    private static uint ChecksumSalt(long generation, long position) =>
        generation == 0 ? 0 : BitOperations.Crc32C(BitOperations.Crc32C(uint.MaxValue, (ulong)generation), (ulong)position);

    private static byte[] Frame(StateEvent each, long write, uint seal)
    {
        var (id, manifest) = (Encoding.UTF8.GetBytes(each.Id), Encoding.UTF8.GetBytes(each.Manifest));
        Check.AtMost(id.Length, ushort.MaxValue);
        Check.AtMost(manifest.Length, ushort.MaxValue);
        var frame = new byte[FrameBytes + BodyBytesMin + id.Length + manifest.Length + each.Payload.Length];
        Check.AtMost(frame.Length, BodyBytesMax);
        var body = frame.AsSpan(FrameBytes);
        body[0] = each.IsSnapshot ? (byte)1 : (byte)0;
        BinaryPrimitives.WriteInt64LittleEndian(body[1..], each.SequenceNr);
        BinaryPrimitives.WriteInt32LittleEndian(body[9..], each.SerializerId);
        BinaryPrimitives.WriteUInt16LittleEndian(body[13..], (ushort)id.Length);
        BinaryPrimitives.WriteUInt16LittleEndian(body[15..], (ushort)manifest.Length);
        id.CopyTo(body[BodyBytesMin..]);
        manifest.CopyTo(body[(BodyBytesMin + id.Length)..]);
        each.Payload.CopyTo(body[(BodyBytesMin + id.Length + manifest.Length)..]);
        BinaryPrimitives.WriteInt32LittleEndian(frame, body.Length);
        BinaryPrimitives.WriteInt64LittleEndian(frame.AsSpan(8), write);
        BinaryPrimitives.WriteUInt32LittleEndian(frame.AsSpan(4), Crc32C.Of(frame.AsSpan(8)) ^ seal);
        return frame;
    }

    private static string ManifestOf(ReadOnlySpan<byte> bytes) =>
        Ascii.Equals(bytes, PassivatedState.Manifest) ? PassivatedState.Manifest : string.Intern(Encoding.UTF8.GetString(bytes));

    private static bool TryRead(ReadOnlySpan<byte> bytes, int at, uint seal, out StateEvent read, out long write, out int size)
    {
        (read, write, size) = (default, 0, 0);
        var rest = bytes[Math.Min(at, bytes.Length)..];
        if (rest.Length < FrameBytes + BodyBytesMin)
        {
            return false;
        }

        var length = BinaryPrimitives.ReadInt32LittleEndian(rest);
        if (length < BodyBytesMin || length > rest.Length - FrameBytes || length > BodyBytesMax
            || (Crc32C.Of(rest.Slice(8, length + 8)) ^ seal) != BinaryPrimitives.ReadUInt32LittleEndian(rest[4..]))
        {
            return false;
        }

        var body = rest.Slice(FrameBytes, length);
        int idBytes = BinaryPrimitives.ReadUInt16LittleEndian(body[13..]);
        int manifestBytes = BinaryPrimitives.ReadUInt16LittleEndian(body[15..]);
        if (idBytes + manifestBytes > length - BodyBytesMin)
        {
            return false;
        }

        write = BinaryPrimitives.ReadInt64LittleEndian(rest[8..]);
        size = FrameBytes + length;
        read = new StateEvent(
            Encoding.UTF8.GetString(body.Slice(BodyBytesMin, idBytes)),
            BinaryPrimitives.ReadInt64LittleEndian(body[1..]),
            body[0] != 0,
            BinaryPrimitives.ReadInt32LittleEndian(body[9..]),
            ManifestOf(body.Slice(BodyBytesMin + idBytes, manifestBytes)),
            body[(BodyBytesMin + idBytes + manifestBytes)..].ToArray(),
            at);
        return true;
    }

    private sealed record Header(long BaseEnd, long Generation)
    {
        /// <returns>Null if it is missing or damaged.</returns>
        public static Header? Of(ReadOnlySpan<byte> bytes)
        {
            const int CrcAt = HeaderBytes - sizeof(uint);
            var isIntact = bytes.Length >= HeaderBytes && bytes.StartsWith(Magic)
                && Crc32C.Of(bytes[..CrcAt]) == BinaryPrimitives.ReadUInt32LittleEndian(bytes[CrcAt..]);
            return isIntact
                ? new(BinaryPrimitives.ReadInt64LittleEndian(bytes[Magic.Length..]), BinaryPrimitives.ReadInt64LittleEndian(bytes[16..]))
                : null;
        }
    }
}
