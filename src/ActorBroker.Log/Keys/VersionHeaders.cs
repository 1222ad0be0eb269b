using System.Buffers.Binary;
using System.Buffers.Text;
using System.Runtime.CompilerServices;
using static ActorBroker.BatchHeaderLayout;

namespace ActorBroker.Log;

/// <summary>The headers with a key's version: a producer's condition <c>expected-version</c>, which the leader of an indexed topic replaces
/// with <c>key-version</c>. Both are decimal text.</summary>
internal static class VersionHeaders
{
    /// <summary>The record has no such header.</summary>
    public const long Absent = -1;

    /// <summary>The header is repeated, or its value is not a number of 1 to 18 digits.</summary>
    public const long Malformed = -2;

    /// <summary>The bit of a record's attributes that says that a leader has written its header. A consumer that copies the headers to
    /// another topic does not copy it. It is not the top bit, because some clients read the byte as a varint.</summary>
    internal const byte LeaderMark = 0x40;

    private const int DigitsMax = 18;

    /// <summary>What a record can grow by: the header, and longer varints for its length and its header count.</summary>
    private const int AddedBytesMax = 40;

    internal static ReadOnlySpan<byte> ExpectedName => "expected-version"u8;

    internal static ReadOnlySpan<byte> StoredName => "key-version"u8;

    /// <summary>The value of <c>expected-version</c>, or <see cref="Absent"/>, or <see cref="Malformed"/>.</summary>
    public static long Expected(in Record record) => Find(record, ExpectedName);

    /// <summary>The value of <c>key-version</c>, or <see cref="Absent"/>, or <see cref="Malformed"/>.</summary>
    public static long Stored(in Record record) => Find(record, StoredName);

    /// <summary>Whether <see cref="Stamp"/> has written the record's <c>key-version</c>, rather than a producer.</summary>
    public static bool IsStamped(in Record record) => (record.Attributes & LeaderMark) != 0;

    /// <summary>Whether a header is one of the two.</summary>
    public static bool IsVersion(ReadOnlySpan<byte> name) => name.SequenceEqual(StoredName) || name.SequenceEqual(ExpectedName);

    /// <summary>Copies a validated batch, and replaces the version headers of its records with <c>key-version</c>.</summary>
    /// <param name="records">A new reader of the batch.</param>
    /// <param name="versions">One for each record that has a key.</param>
    /// <exception cref="InvalidDataException">A record cannot be decoded.</exception>
    public static BatchLease Stamp(BatchView batch, RecordReader records, ReadOnlySpan<long> versions)
    {
        var expectedBytes = Math.Min(batch.SizeInBytes + ((long)versions.Length * AddedBytesMax), Array.MaxLength);
        using var output = new OutputBuffer(Array.MaxLength, (int)expectedBytes);
        output.TryWrite(batch.Bytes[..PayloadAt]);
        var next = 0;
        foreach (var record in records)
        {
            Write(record, record.Key.IsNull ? Absent : versions[next++], output);
        }

        if (batch.Codec == CompressionCodec.None)
        {
            return Seal(output);
        }

        using var payload = PayloadCodec.Compress(batch.Codec, output.Written[PayloadAt..]);
        using var compressed = new OutputBuffer(Array.MaxLength, PayloadAt + payload.Length);
        compressed.TryWrite(batch.Bytes[..PayloadAt]);
        compressed.TryWrite(payload.Bytes.Span);
        return Seal(compressed);
    }

    private static BatchLease Seal(OutputBuffer output)
    {
        var bytes = output.Written;
        BinaryPrimitives.WriteInt32BigEndian(bytes[LengthAt..], bytes.Length - BytesBeforeLengthCounts);
        BinaryPrimitives.WriteUInt32BigEndian(bytes[CrcAt..], Crc32C.Of(bytes[CrcFrom..]));
        return output.ToLease();
    }

    private static void Write(in Record record, long version, OutputBuffer output)
    {
        var (digits, length) = (default(Digits), 0);
        var (count, bytes) = (0, 0);
        if (version != Absent)
        {
            Utf8Formatter.TryFormat(version, digits, out length);
            (count, bytes) = (1, 1 + StoredName.Length + 1 + length);
        }

        foreach (var header in record.Headers)
        {
            if (!IsVersion(header.KeyUtf8)) (count, bytes) = (count + 1, bytes + SizeOf(header.KeyUtf8) + SizeOf(header.Value));
        }

        var fields = record.BeforeHeaders;
        var size = checked(fields.Length + VarInt.SizeOf(count) + bytes);
        var to = output.GetSpan(VarInt.SizeOf(size) + size);
        var at = VarInt.Write(to, size);
        fields.CopyTo(to[at..]);
        to[at] = version == Absent ? (byte)0 : LeaderMark;
        at += fields.Length;
        at += VarInt.Write(to[at..], count);
        foreach (var header in record.Headers)
        {
            if (!IsVersion(header.KeyUtf8)) at += WriteHeader(to[at..], header.KeyUtf8, header.Value);
        }

        output.Advance(at + (version == Absent ? 0 : WriteHeader(to[at..], StoredName, digits[..length])));
    }

    private static int SizeOf(NullableBytes bytes) => RecordWriter.SizeOfNullable(bytes);

    private static int WriteHeader(Span<byte> to, ReadOnlySpan<byte> name, NullableBytes value)
    {
        var at = RecordWriter.WriteNullable(to, name);
        return at + RecordWriter.WriteNullable(to[at..], value);
    }

    private static long Find(in Record record, ReadOnlySpan<byte> name)
    {
        var found = Absent;
        if (record.HeaderCount == 0) return found;
        foreach (var header in record.Headers)
        {
            if (!header.KeyUtf8.SequenceEqual(name)) continue;
            var text = header.Value.Span;
            if (found != Absent || text.Length is 0 or > DigitsMax || text.ContainsAnyExceptInRange((byte)'0', (byte)'9')
                || !Utf8Parser.TryParse(text, out found, out _))
            {
                return Malformed;
            }
        }

        return found;
    }

    /// <summary>Room for any long. A method with <c>stackalloc</c> and a loop would be compiled without inlining by profile.</summary>
    [InlineArray(20)]
    private struct Digits
    {
        private byte _first;
    }
}
