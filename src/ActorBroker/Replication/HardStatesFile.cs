using System.Buffers.Binary;
using System.Text;
using ActorBroker.Log;

namespace ActorBroker.Replication;

/// <summary>
/// The file format of <see cref="HardStates"/>.
/// <code>
/// file   "ABSTATE2" | base end int64 | crc32c uint32 (of both) | events
/// event  length int32 (of the body) | crc32c uint32 (of what follows) | write int64 | body
/// body   is whole byte | sequence number int64 | serializer int32 | id bytes uint16 | manifest bytes uint16 | id, manifest UTF-8 | payload
/// </code>
/// All numbers are little endian. The part up to the base end was written atomically, with one complete state per actor. The rest was
/// appended; <c>write</c> is the start position of the write that included the event.
/// </summary>
/// <remarks>That distinguishes a torn last write, which was never acknowledged, from corruption of durable data.</remarks>
internal sealed class HardStatesFile
{
    public const int HeaderBytes = 20;

    private const int FrameBytes = 16;
    private const int BodyBytesMin = 17;
    private const int BodyBytesMax = 16 * ByteSizes.MiB;
    private static ReadOnlySpan<byte> Magic => "ABSTATE2"u8;

    private HardStatesFile(List<StateEvent> events, long damagedAt, long doubtfulBefore) =>
        (Events, DamagedAt, DoubtfulBefore) = (events, damagedAt, doubtfulBefore);

    /// <summary>The readable events, in order.</summary>
    public List<StateEvent> Events { get; }

    /// <summary>The position of the first corruption; −1 if all durable data is intact.</summary>
    public long DamagedAt { get; }

    /// <summary>An actor whose last event lies before this position may have had a later one, which was damaged.</summary>
    public long DoubtfulBefore { get; }

    /// <summary>Reads all valid events; never throws.</summary>
    public static HardStatesFile Read(ReadOnlySpan<byte> bytes)
    {
        var events = new List<StateEvent>();
        var gaps = new List<long>();
        var hasHeader = bytes.Length >= HeaderBytes && bytes.StartsWith(Magic)
            && Crc32C.Of(bytes[..16]) == BinaryPrimitives.ReadUInt32LittleEndian(bytes[16..]);
        var baseEnd = hasHeader ? BinaryPrimitives.ReadInt64LittleEndian(bytes[Magic.Length..]) : HeaderBytes;
        long lastWrite = 0;
        var isInGap = false;
        var at = Math.Min(HeaderBytes, bytes.Length);
        while (at < bytes.Length)
        {
            if (TryRead(bytes, at, out var read, out var write, out var size))
            {
                events.Add(read);
                lastWrite = Math.Max(lastWrite, write);
                isInGap = false;
                at += size;
                continue;
            }

            if (!isInGap)
            {
                gaps.Add(at);
                isInGap = true;
            }

            at++;
        }

        if (!isInGap && at < baseEnd)
        {
            gaps.Add(at);
        }

        // What is missing of the last write was never acknowledged.
        gaps.RemoveAll(gap => gap >= baseEnd && gap >= lastWrite);
        var damagedAt = gaps.Count > 0 ? gaps[0] : hasHeader ? -1 : 0;
        return new HardStatesFile(events, damagedAt, gaps.LastOrDefault(gap => gap >= baseEnd));
    }

    /// <summary>Encodes a compacted file.</summary>
    /// <returns>The bytes, and the events with their positions in them.</returns>
    public static (byte[] Bytes, List<StateEvent> Placed) Write(IEnumerable<StateEvent> events)
    {
        using var file = new MemoryStream();
        file.Write(new byte[HeaderBytes]);
        var placed = Append(file, events, HeaderBytes, HeaderBytes);
        var bytes = file.ToArray();
        Magic.CopyTo(bytes);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(Magic.Length), bytes.Length);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(16), Crc32C.Of(bytes.AsSpan(0, 16)));
        return (bytes, placed);
    }

    /// <summary>Encodes the events of one write.</summary>
    /// <param name="position">The file position of the first event.</param>
    /// <param name="write">Where the write begins.</param>
    public static List<StateEvent> Append(MemoryStream to, IEnumerable<StateEvent> events, long position, long write)
    {
        var placed = new List<StateEvent>();
        foreach (var each in events)
        {
            var frame = Frame(each, write);
            to.Write(frame);
            placed.Add(each with { Position = position });
            position += frame.Length;
        }

        return placed;
    }

    private static byte[] Frame(StateEvent each, long write)
    {
        var (id, manifest) = (Encoding.UTF8.GetBytes(each.Id), Encoding.UTF8.GetBytes(each.Manifest));
        Check.AtMost(id.Length, ushort.MaxValue);
        Check.AtMost(manifest.Length, ushort.MaxValue);
        var frame = new byte[FrameBytes + BodyBytesMin + id.Length + manifest.Length + each.Payload.Length];
        Check.AtMost(frame.Length, BodyBytesMax);
        var body = frame.AsSpan(FrameBytes);
        body[0] = each.IsWhole ? (byte)1 : (byte)0;
        BinaryPrimitives.WriteInt64LittleEndian(body[1..], each.SequenceNr);
        BinaryPrimitives.WriteInt32LittleEndian(body[9..], each.SerializerId);
        BinaryPrimitives.WriteUInt16LittleEndian(body[13..], (ushort)id.Length);
        BinaryPrimitives.WriteUInt16LittleEndian(body[15..], (ushort)manifest.Length);
        id.CopyTo(body[BodyBytesMin..]);
        manifest.CopyTo(body[(BodyBytesMin + id.Length)..]);
        each.Payload.CopyTo(body[(BodyBytesMin + id.Length + manifest.Length)..]);
        BinaryPrimitives.WriteInt32LittleEndian(frame, body.Length);
        BinaryPrimitives.WriteInt64LittleEndian(frame.AsSpan(8), write);
        BinaryPrimitives.WriteUInt32LittleEndian(frame.AsSpan(4), Crc32C.Of(frame.AsSpan(8)));
        return frame;
    }

    private static string ManifestOf(ReadOnlySpan<byte> bytes) =>
        Ascii.Equals(bytes, PassivatedState.Manifest) ? PassivatedState.Manifest : string.Intern(Encoding.UTF8.GetString(bytes));

    private static bool TryRead(ReadOnlySpan<byte> bytes, int at, out StateEvent read, out long write, out int size)
    {
        (read, write, size) = (default, 0, 0);
        var rest = bytes[at..];
        if (rest.Length < FrameBytes + BodyBytesMin)
        {
            return false;
        }

        var length = BinaryPrimitives.ReadInt32LittleEndian(rest);
        if (length < BodyBytesMin || length > rest.Length - FrameBytes || length > BodyBytesMax
            || Crc32C.Of(rest.Slice(8, length + 8)) != BinaryPrimitives.ReadUInt32LittleEndian(rest[4..]))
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
}
