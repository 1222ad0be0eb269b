using System.Text;
using MongoDB.Bson;
using static System.Buffers.Binary.BinaryPrimitives;

namespace ActorBroker.Connect.MongoDb;

/// <summary>A field of a <see cref="RawDocument"/>. The default value stands for a missing field.</summary>
/// <param name="start">The place of its type, which its name follows.</param>
/// <param name="content">The place of its value.</param>
internal readonly struct RawField(byte[]? bytes, int start, int content, int end)
{
    /// <summary>A deprecated type that the driver has no name for.</summary>
    public const BsonType DbPointer = (BsonType)0x0C;

    private const int OldBinary = 2, LegacyUuid = 3, Uuid = 4, UuidBytes = 16, ObjectIdBytes = 12;

    public BsonType Type => bytes is null ? BsonType.EndOfDocument : (BsonType)bytes[start];

    public ReadOnlySpan<byte> Name => bytes.AsSpan((start + 1)..(content - 1));

    public ReadOnlySpan<byte> Content => bytes.AsSpan(content..end);

    /// <summary>The UTF-8 of a string.</summary>
    public ReadOnlySpan<byte> Text => Content[sizeof(int)..^1];

    /// <summary>The bytes of a binary value, after its length and subtype.</summary>
    public ReadOnlySpan<byte> Data => Content[(sizeof(int) + 1)..];

    /// <summary>The fields of a document, or the items of an array.</summary>
    public RawDocument Members => new(bytes!, content);

    /// <summary>Null if the field is missing, or has another type.</summary>
    public RawDocument? Document => Type == BsonType.Document ? Members : null;

    /// <summary>The UTF-8 of JavaScript that has a <see cref="Scope"/>.</summary>
    public ReadOnlySpan<byte> Code => Content.Slice(2 * sizeof(int), ReadInt32LittleEndian(Content[sizeof(int)..]) - 1);

    public RawDocument Scope => new(bytes!, content + (2 * sizeof(int)) + Code.Length + 1);

    /// <summary>The bytes of a document that has these values under the given names. Unlike decoded values, they are sure to match the
    /// stored ones in a query.</summary>
    public static byte[] DocumentOf(IEnumerable<(string Name, RawField Value)> fields)
    {
        using var document = new MemoryStream();
        document.Write(stackalloc byte[sizeof(int)]);
        foreach (var (name, value) in fields)
        {
            document.WriteByte((byte)value.Type);
            document.Write(Encoding.UTF8.GetBytes(name + '\0'));
            document.Write(value.Content);
        }

        document.WriteByte(0);
        var result = document.ToArray();
        WriteInt32LittleEndian(result, result.Length);
        return result;
    }

    /// <summary>Decodes the value. Bytes that are not UTF-8 become replacement characters. A value that the driver cannot hold
    /// becomes the document that is its Extended JSON.</summary>
    public BsonValue ToValue() => Type switch
    {
        BsonType.String => new BsonString(Encoding.UTF8.GetString(Text)),
        BsonType.Int32 => new BsonInt32(ReadInt32LittleEndian(Content)),
        BsonType.Int64 => new BsonInt64(ReadInt64LittleEndian(Content)),
        BsonType.Double => new BsonDouble(ReadDoubleLittleEndian(Content)),
        BsonType.Boolean => (BsonBoolean)(Content[0] != 0),
        BsonType.DateTime => new BsonDateTime(ReadInt64LittleEndian(Content)),
        BsonType.ObjectId => new BsonObjectId(new ObjectId(Content.ToArray())),
        BsonType.Decimal128 =>
            new BsonDecimal128(Decimal128.FromIEEEBits(ReadUInt64LittleEndian(Content[sizeof(ulong)..]), ReadUInt64LittleEndian(Content))),
        BsonType.Document => Members.Parse(),
        BsonType.Array => Members.ParseArray(),
        BsonType.Binary => ToBinary(),
        BsonType.Timestamp => new BsonTimestamp(ReadInt64LittleEndian(Content)),
        BsonType.RegularExpression when Encoding.UTF8.GetString(Content).Split('\0') is var parts =>
            new BsonRegularExpression(parts[0], parts[1]),
        BsonType.JavaScript => new BsonJavaScript(Encoding.UTF8.GetString(Text)),
        BsonType.JavaScriptWithScope => new BsonJavaScriptWithScope(Encoding.UTF8.GetString(Code), Scope.Parse()),
        BsonType.Symbol => (BsonSymbol)Encoding.UTF8.GetString(Text),
        BsonType.Null => BsonNull.Value,
        BsonType.Undefined => BsonUndefined.Value,
        BsonType.MinKey => BsonMinKey.Value,
        BsonType.MaxKey => BsonMaxKey.Value,
        DbPointer => new BsonDocument("$dbPointer", new BsonDocument
        {
            ["$ref"] = Encoding.UTF8.GetString(Content[sizeof(int)..^(ObjectIdBytes + 1)]),
            ["$id"] = new ObjectId(Content[^ObjectIdBytes..].ToArray()),
        }),
        _ => throw new ConnectorException("a reply of MongoDB lacks a field that the connector needs"),
    };

    public bool HasBytesOf(RawField other) => Type == other.Type && Content.SequenceEqual(other.Content);

    /// <summary>A document that has only this field.</summary>
    public RawDocument Alone() => new(DocumentOf([(Encoding.UTF8.GetString(Name), this)]), 0);

    /// <summary>The old subtype repeats its length, which is not part of the value.</summary>
    private BsonValue ToBinary()
    {
        var subtype = Content[sizeof(int)];
        var data = subtype == OldBinary && Data.Length >= sizeof(int) && ReadInt32LittleEndian(Data) == Data.Length - sizeof(int)
            ? Data[sizeof(int)..]
            : Data;
        return subtype is LegacyUuid or Uuid && data.Length != UuidBytes
            ? new BsonDocument("$binary", new BsonDocument { ["base64"] = Convert.ToBase64String(data), ["subType"] = $"0{subtype}" })
            : new BsonBinaryData(data.ToArray(), (BsonBinarySubType)subtype);
    }
}
