using System.Collections.Immutable;
using ActorBroker.Log;

namespace ActorBroker.Client.Groups;

/// <summary>A key that has records which are not done.</summary>
/// <param name="First">Its records before this offset are done, and none from it on.</param>
/// <param name="Failures">Attempts at the record there that have failed.</param>
/// <param name="DueMs">When the next one is due, in milliseconds since 1970; 0: at once.</param>
internal readonly record struct OpenKey(ulong Key, Offset First, int Failures, long DueMs);

/// <summary>
/// How far a partition is done whose keys go on independently. <see cref="Position"/> is committed, and the rest is the commit's metadata: one write,
/// which only the partition's owner can make. Who does not understand the metadata begins at the position, and loses nothing.
/// <code>
/// "keys1:" base64( position, end − position, { key (8 bytes), first − position, failures, due }… )      numbers: 7 bits a byte
/// </code>
/// </summary>
/// <param name="End">Records before it are done, except those of <paramref name="Keys"/>.</param>
/// <param name="Keys">By their first offset.</param>
internal sealed record ProgressNote(Offset Position, Offset End, ImmutableArray<OpenKey> Keys)
{
    private const string Prefix = "keys1:";

    /// <summary>An entry has 32 bytes at most and about 17 as a rule; in base64 all of this stays below the 4,096 bytes that brokers keep with an offset.</summary>
    private const int BytesMax = 3_000;
    private const int KeyBytesMax = 32;

    public static bool IsOne(string metadata) => metadata.StartsWith(Prefix, StringComparison.Ordinal);

    public static ProgressNote Of(Offset end, IEnumerable<OpenKey> keys)
    {
        ImmutableArray<OpenKey> inOrder = [.. keys.OrderBy(key => key.First)];
        return new ProgressNote(inOrder.IsEmpty ? end : inOrder[0].First, end, inOrder);
    }

    /// <summary>What a commit says. Metadata that is somebody else's, damaged, or of another position says that nothing is done behind the position.</summary>
    public static ProgressNote Read(Offset position, string metadata)
    {
        var nothing = new ProgressNote(position, position, []);
        if (!IsOne(metadata)) return nothing;
        try
        {
            using var reader = new BinaryReader(new MemoryStream(Convert.FromBase64String(metadata[Prefix.Length..])));
            if (reader.Read7BitEncodedInt64() != position.Value) return nothing;
            var end = position + reader.Read7BitEncodedInt64();
            List<OpenKey> keys = [];
            while (reader.BaseStream.Position < reader.BaseStream.Length)
            {
                keys.Add(new OpenKey(reader.ReadUInt64(), position + reader.Read7BitEncodedInt64(), reader.Read7BitEncodedInt(), reader.Read7BitEncodedInt64()));
            }

            var isSound = keys.Count > 0 && keys[0].First == position && keys.DistinctBy(key => key.Key).Count() == keys.Count
                && keys.TrueForAll(key => key.First >= position && key.First < end && key.Failures >= 0);
            return isSound ? new ProgressNote(position, end, [.. keys]) : nothing;
        }
        catch (Exception damaged) when (damaged is FormatException or EndOfStreamException or OverflowException)
        {
            return nothing;
        }
    }

    /// <summary>The metadata. Where not all keys fit, it ends before the first one that does not: what is done behind that is done again by the next owner.</summary>
    public string Write()
    {
        using var entries = new MemoryStream();
        using var entry = new BinaryWriter(entries);
        var (end, written) = (End, 0);
        foreach (var same in Keys.GroupBy(key => key.First))    // keys that are read again from one place are all named, or none
        {
            if (entries.Length + (same.Count() * KeyBytesMax) > BytesMax)
            {
                end = same.Key;
                break;
            }

            foreach (var key in same)
            {
                entry.Write(key.Key);
                entry.Write7BitEncodedInt64(key.First - Position);
                entry.Write7BitEncodedInt(key.Failures);
                entry.Write7BitEncodedInt64(key.DueMs);
                written++;
            }
        }

        if (written == 0) return "";
        using var bytes = new MemoryStream();
        using var head = new BinaryWriter(bytes);
        head.Write7BitEncodedInt64(Position.Value);
        head.Write7BitEncodedInt64(end - Position);
        entries.WriteTo(bytes);
        return Prefix + Convert.ToBase64String(bytes.ToArray());
    }
}
