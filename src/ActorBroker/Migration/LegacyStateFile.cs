using System.Buffers.Binary;
using System.Text;
using ActorBroker.Log;
using ActorBroker.Replication;
using ActorBroker.Storage;

namespace ActorBroker.Migration;

/// <summary>
/// The file beside a log in which format 0 kept its replica's hard state. It counts unless <see cref="HardStates"/> has a state.
/// <code>
/// file   "ABSTATE1", deletedTo int64, then frames
/// frame  length int32 (of what follows crc) | crc32c uint32 (of what follows) | sequenceNr int64 | serializerId int32
///        | manifestBytes uint16 | manifest UTF-8 | payload
/// </code>
/// All numbers are little endian. A truncated last frame was never acknowledged. A complete frame with a wrong checksum is corruption.
/// </summary>
internal static class LegacyStateFile
{
    public const string Name = "events.state";

    private const int HeaderBytes = 16;
    private const int FrameBytesBeforePayload = 8;
    private const int FrameBytesMin = FrameBytesBeforePayload + 14;
    private const int FrameBytesMax = 64 * ByteSizes.MiB;

    /// <summary>The only event that is not a complete state.</summary>
    private const string TransferredManifest = "handed-over-1";

    private static ReadOnlySpan<byte> Magic => "ABSTATE1"u8;

    public static string PathOf(NodeStorage storage, string id) => Path.Combine(storage.LogFolderOf(id), Name);

    /// <summary>The actor's events from the last whole state on; none without such a file.</summary>
    /// <exception cref="LogCorruptException">A whole frame is damaged.</exception>
    public static List<StateEvent> Read(NodeStorage storage, string id)
    {
        var path = PathOf(storage, id);
        return storage.Files.ReadAll(path) is { } bytes ? Read(path, bytes, id) : [];
    }

    private static List<StateEvent> Read(string path, byte[] bytes, string id)
    {
        if (bytes.Length < HeaderBytes || !bytes.AsSpan().StartsWith(Magic))
        {
            throw new LogCorruptException(path, 0, "this is not a state file");
        }

        var deletedTo = BinaryPrimitives.ReadInt64LittleEndian(bytes.AsSpan(Magic.Length));
        var events = new List<StateEvent>();
        var last = deletedTo;
        for (var at = HeaderBytes; TryReadFrame(path, bytes, at, id, out var read, out var frameBytes); at += frameBytes)
        {
            if (read.SequenceNr <= last)
            {
                throw new LogCorruptException(path, at, $"event {read.SequenceNr} follows event {last}");
            }

            last = read.SequenceNr;
            if (read.IsSnapshot)
            {
                events.Clear();
            }

            events.Add(read);
        }

        return events;
    }

    private static bool TryReadFrame(string path, byte[] bytes, int at, string id, out StateEvent read, out int frameBytes)
    {
        read = default;
        frameBytes = 0;
        var rest = bytes.AsSpan(at);
        if (rest.Length < FrameBytesMin)
        {
            return false;
        }

        var length = BinaryPrimitives.ReadInt32LittleEndian(rest);
        if (length == 0 && HasOnlyZerosFrom(bytes, at))
        {
            return false;
        }

        if (length is < FrameBytesMin - FrameBytesBeforePayload or > FrameBytesMax)
        {
            throw new LogCorruptException(path, at, $"a frame cannot have {length} bytes");
        }

        if (length > rest.Length - FrameBytesBeforePayload)
        {
            // A torn write, unless the length itself is corrupt: then valid frames follow.
            return HoldsFrame(bytes, at + 1)
                ? throw new LogCorruptException(path, at, $"a frame of {length} bytes is larger than the file, and others follow it")
                : false;
        }

        var body = rest.Slice(FrameBytesBeforePayload, length);
        if (Crc32C.Of(body) != BinaryPrimitives.ReadUInt32LittleEndian(rest[4..]))
        {
            // The last frame may be torn by a power failure. A frame with successors was acknowledged.
            return HasOnlyZerosFrom(bytes, at + FrameBytesBeforePayload + length)
                ? false
                : throw new LogCorruptException(path, at, "the checksum of an event is wrong");
        }

        int manifestBytes = BinaryPrimitives.ReadUInt16LittleEndian(body[12..]);
        if (manifestBytes > length - 14)
        {
            throw new LogCorruptException(path, at, $"a manifest of {manifestBytes} bytes does not fit its frame");
        }

        frameBytes = FrameBytesBeforePayload + length;
        var manifest = Encoding.UTF8.GetString(body.Slice(14, manifestBytes));
        read = new StateEvent(
            id,
            BinaryPrimitives.ReadInt64LittleEndian(body),
            IsSnapshot: manifest != TransferredManifest,
            BinaryPrimitives.ReadInt32LittleEndian(body[8..]),
            manifest,
            body[(14 + manifestBytes)..].ToArray(),
            at);
        return true;
    }

    /// <summary>Whether a complete frame with a valid checksum starts at or after a position.</summary>
    private static bool HoldsFrame(byte[] bytes, int from)
    {
        for (var at = from; bytes.Length - at >= FrameBytesMin; at++)
        {
            var rest = bytes.AsSpan(at);
            var length = BinaryPrimitives.ReadInt32LittleEndian(rest);
            if (length >= FrameBytesMin - FrameBytesBeforePayload
                && length <= rest.Length - FrameBytesBeforePayload
                && Crc32C.Of(rest.Slice(FrameBytesBeforePayload, length)) == BinaryPrimitives.ReadUInt32LittleEndian(rest[4..]))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Whether only zeros follow, which a power failure leaves where the file had grown but its data was not written.</summary>
    private static bool HasOnlyZerosFrom(byte[] bytes, int at) => !bytes.AsSpan(at).ContainsAnyExcept((byte)0);
}
