using System.Buffers.Binary;
using System.IO.Hashing;
using System.Text;
using System.Text.Unicode;
using MongoDB.Bson;

namespace ActorBroker.Connect.MongoDb;

/// <summary>A document or an array in the bytes of a reply, whose structure the server has validated.</summary>
/// <remarks>The driver's trees for a page of documents would outlive several garbage collections, and its raw types allocate a reader
/// for each field.</remarks>
internal readonly struct RawDocument(byte[] bytes, int start)
{
    private const int QuickFieldsMax = 128;

    /// <summary>Whether it has a field twice, or text that is not UTF-8, at any depth. The server accepts both.</summary>
    public bool IsMalformed => !IsWellFormed(isArray: false);

    /// <summary>The first field with a name. Its type is <see cref="BsonType.EndOfDocument"/> if there is none.</summary>
    public RawField this[ReadOnlySpan<byte> name]
    {
        get
        {
            foreach (var field in this)
            {
                if (field.Name.SequenceEqual(name)) return field;
            }

            return default;
        }
    }

    public RawField Id => this["_id"u8];

    public static RawDocument CopyOf(RawBsonDocument raw)
    {
        var copy = GC.AllocateUninitializedArray<byte>(raw.Slice.Length);
        raw.Slice.GetBytes(0, copy, 0, copy.Length);
        return new(copy, 0);
    }

    public MemoryStream OpenStream() => new(bytes, start, bytes.Length - start, writable: false);

    public Enumerator GetEnumerator() => new(bytes, start + sizeof(int));

    /// <summary>Reads every value as it is stored. The driver's reader alters some, such as -0.0, and fails at others.</summary>
    public BsonDocument Parse()
    {
        BsonDocument document = new() { AllowDuplicateNames = true };
        foreach (var field in this) document.Add(Encoding.UTF8.GetString(field.Name), field.ToValue());
        return document;
    }

    public BsonArray ParseArray()
    {
        BsonArray items = [];
        foreach (var item in this) items.Add(item.ToValue());
        return items;
    }

    /// <summary>Allocates only for a very wide document, or if two names have the same hash.</summary>
    private bool IsWellFormed(bool isArray)
    {
        Span<int> names = stackalloc int[QuickFieldsMax];
        var (count, mayRepeat) = (0, false);
        foreach (var field in this)
        {
            if (!isArray && !mayRepeat)
            {
                var hash = (int)XxHash3.HashToUInt64(field.Name);
                mayRepeat = count == names.Length || names[..count].Contains(hash);
                if (!mayRepeat) names[count++] = hash;
            }

            var isValid = Utf8.IsValid(field.Name) && field.Type switch
            {
                BsonType.String or BsonType.JavaScript or BsonType.Symbol => Utf8.IsValid(field.Text),
                BsonType.Document or BsonType.Array => field.Members.IsWellFormed(field.Type == BsonType.Array),
                BsonType.RegularExpression => Utf8.IsValid(field.Content),
                BsonType.JavaScriptWithScope => Utf8.IsValid(field.Code) && field.Scope.IsWellFormed(isArray: false),
                _ => true,
            };
            if (!isValid) return false;
        }

        return !mayRepeat || HasDistinctNames();
    }

    private bool HasDistinctNames()
    {
        HashSet<string> names = [];
        foreach (var field in this)
        {
            if (!names.Add(Encoding.UTF8.GetString(field.Name))) return false;
        }

        return true;
    }

    internal struct Enumerator(byte[] bytes, int next)
    {
        public RawField Current { get; private set; }

        public bool MoveNext()
        {
            var type = (BsonType)bytes[next];
            if (type == BsonType.EndOfDocument) return false;
            var content = next + 1 + TerminatedLength(bytes.AsSpan(next + 1));
            var end = content + LengthOf(type, bytes.AsSpan(content));
            (Current, next) = (new(bytes, next, content, end), end);
            return true;
        }

        private static int TerminatedLength(ReadOnlySpan<byte> text) => text.IndexOf((byte)0) + 1;

        private static int LengthOf(BsonType type, ReadOnlySpan<byte> content) => type switch
        {
            BsonType.Null or BsonType.Undefined or BsonType.MinKey or BsonType.MaxKey => 0,
            BsonType.Boolean => 1,
            BsonType.Int32 => 4,
            BsonType.Int64 or BsonType.Double or BsonType.DateTime or BsonType.Timestamp => 8,
            BsonType.ObjectId => 12,
            BsonType.Decimal128 => 16,
            BsonType.Document or BsonType.Array or BsonType.JavaScriptWithScope => BinaryPrimitives.ReadInt32LittleEndian(content),
            BsonType.String or BsonType.JavaScript or BsonType.Symbol => 4 + BinaryPrimitives.ReadInt32LittleEndian(content),
            BsonType.Binary => 5 + BinaryPrimitives.ReadInt32LittleEndian(content),
            RawField.DbPointer => 16 + BinaryPrimitives.ReadInt32LittleEndian(content),
            BsonType.RegularExpression => TerminatedLength(content) + TerminatedLength(content[TerminatedLength(content)..]),
            _ => throw new ConnectorException($"MongoDB sent a value of the unknown BSON type {(int)type}"),
        };
    }
}
