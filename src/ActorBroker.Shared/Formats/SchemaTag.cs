using System.Buffers.Binary;

namespace ActorBroker;

/// <summary>The schema that a key or value names in Confluent's wire format: in a header of the record, by the byte 1 and a GUID or by a
/// zero byte and a four-byte ID; or else by such an ID at the start of the key or value.</summary>
internal readonly ref struct SchemaTag
{
    public const string KeyHeader = "__key_schema_id", ValueHeader = "__value_schema_id";
    private const int IdBytes = 5, GuidBytes = 17;

    /// <summary>Positive, or 0 if there is no ID.</summary>
    public int Id { get; private init; }

    /// <summary>Empty if there is no GUID.</summary>
    public Guid Guid { get; private init; }

    public bool NamesSchema => Id > 0 || Guid != Guid.Empty;

    /// <summary>The record has the header, which takes precedence even if it is malformed.</summary>
    public bool IsInHeader { get; private init; }

    /// <summary>The bytes after the ID in the header: Protobuf's message indexes.</summary>
    public ReadOnlySpan<byte> HeaderRest { get; private init; }

    /// <summary>The key or value without its prefix.</summary>
    public ReadOnlySpan<byte> Data { get; private init; }

    public static SchemaTag Of<TRecord>(TRecord record, bool isKey)
        where TRecord : IRecordBytes, allows ref struct =>
        record.TryGetLastHeader(isKey ? "__key_schema_id"u8 : "__value_schema_id"u8, out var header)
            ? OfHeader(record.KeyOrValue(isKey), header)
            : OfPrefix(record.KeyOrValue(isKey));

    public static SchemaTag Of<THeader>(ReadOnlySpan<byte> bytes, IReadOnlyList<THeader>? headers, bool isKey)
        where THeader : IRecordHeader
    {
        for (var i = (headers?.Count ?? 0) - 1; i >= 0; i--)
        {
            if (headers![i].Key != (isKey ? KeyHeader : ValueHeader)) continue;
            return headers[i].Value is { } header ? OfHeader(bytes, header) : OfPrefix(bytes);
        }

        return OfPrefix(bytes);
    }

    /// <summary>For bytes without a record, which cannot have the header.</summary>
    public static SchemaTag OfPrefix(ReadOnlySpan<byte> bytes) =>
        PrefixIdOf(bytes) is > 0 and var id ? new() { Id = id, Data = bytes[IdBytes..] } : new() { Data = bytes };

    /// <returns>0 if the bytes do not begin with an ID.</returns>
    public static int PrefixIdOf(ReadOnlySpan<byte> bytes) =>
        bytes is [0, ..] && bytes.Length >= IdBytes ? Math.Max(0, BinaryPrimitives.ReadInt32BigEndian(bytes[1..])) : 0;

    /// <summary>The same key or value with a zero byte and this ID as its prefix.</summary>
    public byte[] WithPrefix(int id)
    {
        byte[] bytes = [0, 0, 0, 0, 0, .. HeaderRest, .. Data];
        BinaryPrimitives.WriteInt32BigEndian(bytes.AsSpan(1), id);
        return bytes;
    }

    private static SchemaTag OfHeader(ReadOnlySpan<byte> bytes, ReadOnlySpan<byte> header)
    {
        var id = PrefixIdOf(header);
        var guid = header is [1, ..] && header.Length >= GuidBytes ? new Guid(header[1..GuidBytes], bigEndian: true) : Guid.Empty;
        var rest = header[(id > 0 ? IdBytes : guid != Guid.Empty ? GuidBytes : 0)..];
        return new() { Id = id, Guid = guid, IsInHeader = true, HeaderRest = rest, Data = bytes };
    }
}
