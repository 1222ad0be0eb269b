using System.Buffers.Binary;
using ActorBroker.Log;
using ActorBroker.Partitions.Hosting;
using ActorBroker.Partitions.Maintenance;
using ActorBroker.Storage;
using ActorBroker.Topics;
using Akka.Event;

namespace ActorBroker.Partitions.Passivation;

/// <summary>
/// The summaries of the logs that a node closed at shutdown, so that its next start need not open them.
/// <code>
/// partitions.asleep   little endian
///   "ABSLEEP2" | count int32 | entries | CRC-32C of all before uint32
/// entry  topic id 16 | partition int32 | epoch int32 | start int64 | start epoch int32 | end int64 | oldest ms int64 | oldest bytes int64
///        | bytes int64 | is new byte | uncompacted bytes int64, -1 if unknown | uncompacted since ms int64
/// The entries of "ABSLEEP1" end after the is-new byte.
/// </code>
/// </summary>
/// <remarks>The file is only a hint, and is deleted before it is used, so a crash leaves none. An activated partition checks its own files,
/// and resumes its term only if they match the summary.</remarks>
internal static class PassivatedLogsFile
{
    private const string Name = "partitions.asleep";
    private const int HeaderBytes = 12;
    private const int EntryBytes = 85;
    private const int FirstEntryBytes = 69;
    private const int CrcBytes = 4;
    private static ReadOnlySpan<byte> Magic => "ABSLEEP2"u8;
    private static ReadOnlySpan<byte> FirstMagic => "ABSLEEP1"u8;

    /// <summary>Reads the file and deletes it durably. Empty if it is missing, corrupt or cannot be deleted.</summary>
    public static Dictionary<(Guid Topic, int Partition), PassivatedLog> Take(NodeStorage storage, ILoggingAdapter log)
    {
        var path = Path.Combine(storage.DataFolder, Name);
        try
        {
            if (storage.Files.ReadAll(path) is not { } bytes)
            {
                return [];
            }

            storage.Files.DeleteFile(path);
            storage.Files.FlushFolder(storage.DataFolder);
            if (TryDecode(bytes, out var entries))
            {
                return entries;
            }

            log.Warning("{0} is damaged and is not used: all partitions are opened", path);
        }
        catch (LogIOException cause)
        {
            log.Warning("{0} is not used, all partitions are opened: {1}", path, cause.Message);
        }

        return [];
    }

    /// <summary>Saves the partitions that have closed their logs, except internal and tiered ones and those with delayed records.</summary>
    public static void Write(NodeStorage storage, IEnumerable<HostedPartition> partitions, ILoggingAdapter log)
    {
        var passivated = partitions.Where(partition => !TopicNames.IsInternal(partition.Name.Topic)
            && partition.Closed is { HasWaiting: false, Remote: null }).ToArray();
        var bytes = new byte[HeaderBytes + (passivated.Length * EntryBytes) + CrcBytes];
        Magic.CopyTo(bytes);
        BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(Magic.Length), passivated.Length);
        var at = HeaderBytes;
        foreach (var partition in passivated)
        {
            Encode(partition.TopicId, partition.Name.Partition, partition.Closed!, bytes.AsSpan(at, EntryBytes));
            at += EntryBytes;
        }

        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(at), Crc32C.Of(bytes.AsSpan(0, at)));
        try
        {
            storage.Files.CreateFolder(storage.DataFolder);
            storage.Files.Replace(Path.Combine(storage.DataFolder, Name), bytes);
        }
        catch (LogIOException cause)
        {
            log.Warning("Could not save the list of passivated partitions; the next start opens all: {0}", cause.Message);
        }
    }

    private static void Encode(Guid topic, int partition, PassivatedLog log, Span<byte> to)
    {
        Check.That(topic.TryWriteBytes(to));
        BinaryPrimitives.WriteInt32LittleEndian(to[16..], partition);
        BinaryPrimitives.WriteInt32LittleEndian(to[20..], log.Epoch.Value);
        BinaryPrimitives.WriteInt64LittleEndian(to[24..], log.Start.Value);
        BinaryPrimitives.WriteInt32LittleEndian(to[32..], log.StartEpoch.Value);
        BinaryPrimitives.WriteInt64LittleEndian(to[36..], log.End.Value);
        BinaryPrimitives.WriteInt64LittleEndian(to[44..], log.OldestMs);
        BinaryPrimitives.WriteInt64LittleEndian(to[52..], log.OldestBytes);
        BinaryPrimitives.WriteInt64LittleEndian(to[60..], log.Bytes);
        to[68] = log.IsNew ? (byte)1 : (byte)0;
        BinaryPrimitives.WriteInt64LittleEndian(to[69..], log.Uncompacted?.Bytes ?? -1);
        BinaryPrimitives.WriteInt64LittleEndian(to[77..], log.Uncompacted?.SinceMs ?? 0);
    }

    internal static bool TryDecode(ReadOnlySpan<byte> bytes, out Dictionary<(Guid Topic, int Partition), PassivatedLog> entries)
    {
        entries = [];
        var entryBytes = bytes.StartsWith(FirstMagic) ? FirstEntryBytes : EntryBytes;
        if (bytes.Length < HeaderBytes + CrcBytes || !(bytes.StartsWith(Magic) || bytes.StartsWith(FirstMagic))
            || BinaryPrimitives.ReadUInt32LittleEndian(bytes[^CrcBytes..]) != Crc32C.Of(bytes[..^CrcBytes]))
        {
            return false;
        }

        long count = BinaryPrimitives.ReadInt32LittleEndian(bytes[Magic.Length..]);
        if (count < 0 || bytes.Length != HeaderBytes + (count * entryBytes) + CrcBytes)
        {
            return false;
        }

        entries.EnsureCapacity((int)count);
        for (var at = HeaderBytes; at < bytes.Length - CrcBytes; at += entryBytes)
        {
            var entry = bytes.Slice(at, entryBytes);
            entries[(new Guid(entry[..16]), BinaryPrimitives.ReadInt32LittleEndian(entry[16..]))] = new PassivatedLog(
                new LeaderEpoch(BinaryPrimitives.ReadInt32LittleEndian(entry[20..])),
                new Offset(BinaryPrimitives.ReadInt64LittleEndian(entry[24..])),
                new LeaderEpoch(BinaryPrimitives.ReadInt32LittleEndian(entry[32..])),
                new Offset(BinaryPrimitives.ReadInt64LittleEndian(entry[36..])),
                BinaryPrimitives.ReadInt64LittleEndian(entry[44..]),
                BinaryPrimitives.ReadInt64LittleEndian(entry[52..]),
                BinaryPrimitives.ReadInt64LittleEndian(entry[60..]),
                IsNew: entry[68] != 0)
            {
                Uncompacted = DecodeTail(entry[FirstEntryBytes..]),
            };
        }

        return true;
    }

    private static UncompactedTail? DecodeTail(ReadOnlySpan<byte> bytes) =>
        !bytes.IsEmpty && BinaryPrimitives.ReadInt64LittleEndian(bytes) is >= 0 and var size
            ? new UncompactedTail(size, BinaryPrimitives.ReadInt64LittleEndian(bytes[sizeof(long)..]))
            : null;
}
