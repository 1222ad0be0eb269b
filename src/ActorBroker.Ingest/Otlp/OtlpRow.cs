using System.IO.Hashing;
using System.Text.Encodings.Web;
using System.Text.Json;
using ActorBroker.Ingest.Otlp.Messages;
using ActorBroker.Registry.Codecs;
using Google.Protobuf;
using Google.Protobuf.Collections;

namespace ActorBroker.Ingest.Otlp;

/// <summary>Builds the Avro records of one request, and writes the fields that all signals have.</summary>
/// <remarks>An encoder calls <see cref="Begin"/>, writes its own fields, and calls <see cref="End"/> and <see cref="Add"/>. It throws
/// <see cref="FormatException"/> for an item that can never be stored.</remarks>
internal sealed class OtlpRow : IDisposable
{
    public const int TraceIdBytes = 16, SpanIdBytes = 8;

    private static readonly JsonWriterOptions JsonOptions =
        new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping, SkipValidation = true };

    private readonly RecordSet _records;
    private readonly long _receivedMicroseconds;
    private readonly Utf8JsonWriter _json;
    private readonly WireOutput _value = new(), _jsonText = new();

    /// <summary>These fields are encoded once for all their items.</summary>
    private readonly WireOutput _service = new(), _resource = new(), _scope = new();
    private long _resourceHash;

    public OtlpRow(RecordSet records, DateTimeOffset receivedAt) =>
        (_records, _receivedMicroseconds, _json) = (records, receivedAt.ToUnixTimeMilliseconds() * 1000, new(_jsonText, JsonOptions));

    /// <summary>Identifies the current resource and scope.</summary>
    public long OriginHash { get; private set; }

    /// <summary>The attributes of the record that has just ended.</summary>
    public ReadOnlySpan<byte> Attributes => _jsonText.Written;

    /// <summary>The limit bounds the parsed objects, which can be fifty times larger.</summary>
    public static T Parse<T>(MessageParser<T> parser, ReadOnlySpan<byte> message)
        where T : IMessage<T>
    {
        try
        {
            return parser.ParseFrom(Bounded(message));
        }
        catch (Exception cause) when (cause is IndexOutOfRangeException or ArgumentOutOfRangeException)
        {
            // The library's position overflows at a length near int.MaxValue.
            throw new FormatException("it is not valid Protobuf", cause);
        }
    }

    public static ReadOnlySpan<byte> Bounded(ReadOnlySpan<byte> part) => part.Length <= RecordSet.RecordBytesMax
        ? part
        : throw new FormatException($"it has {part.Length} bytes, and the limit is {RecordSet.RecordBytesMax}");

    public static bool IsValidId(ByteString id, int size) => id.Length == size && id.Span.ContainsAnyExcept((byte)0);

    /// <summary>An exporter without a time sends 0, or its language's zero time, which is negative in Go.</summary>
    public static bool IsTime(ulong unixNanoseconds) => (long)unixNanoseconds > 0;

    public static FormatException TooDeep() => new($"a value is nested more than {RecordSet.DepthMax} levels deep");

    public void SetResource(Resource resource)
    {
        (_service.Length, _resource.Length) = (0, 0);
        _service.OptionalString(resource.Attributes.LastOrDefault(each => each.Key == "service.name")?.Value?.StringValue);
        _resource.String(Bounded(JsonOf(resource.Attributes, ValueJson.WriteMap)));
        _resourceHash = (long)XxHash3.HashToUInt64(_resource.Written);
    }

    public void SetScope(Scope scope)
    {
        _scope.Length = 0;
        _scope.OptionalString(scope.Name);
        _scope.OptionalString(scope.Version);
        _scope.String(Bounded(JsonOf(scope.Attributes, ValueJson.WriteMap)));
        OriginHash = (long)XxHash3.HashToUInt64(_scope.Written, _resourceHash);
    }

    /// <summary>Rejects the item, and only it, if it cannot be encoded.</summary>
    public void TryEncode(Action<ArraySegment<byte>, OtlpRow> encode, ArraySegment<byte> item)
    {
        try
        {
            encode(item, this);
        }
        catch (FormatException cause)
        {
            _records.Reject(cause.Message);
        }
        catch (InvalidProtocolBufferException)
        {
            _records.Reject($"it is not valid Protobuf, or is nested more than {RecordSet.DepthMax} levels deep");
        }
    }

    /// <param name="unixNanoseconds">The time of arrival replaces one that is no time.</param>
    /// <returns>The output for the signal's own fields.</returns>
    public WireOutput Begin(ulong unixNanoseconds)
    {
        _value.Length = 0;
        _value.ZigZag(IsTime(unixNanoseconds) ? (long)(unixNanoseconds / 1000) : _receivedMicroseconds);
        _value.Bytes(_service.Written);
        return _value;
    }

    /// <returns>Text that is valid until the next call.</returns>
    public ReadOnlySpan<byte> JsonOf<T>(T value, Action<Utf8JsonWriter, T> write)
    {
        _json.Reset();
        _jsonText.Length = 0;
        write(_json, value);
        _json.Flush();
        return _jsonText.Written;
    }

    public void End(RepeatedField<KeyValue> attributes, uint flags)
    {
        _value.String(JsonOf(attributes, ValueJson.WriteMap));
        _value.ZigZag((int)flags);
        _value.Bytes(_scope.Written);
        _value.Bytes(_resource.Written);
    }

    /// <param name="id">It becomes the key, in hexadecimal. Empty for none.</param>
    public void Add(ReadOnlySpan<byte> id)
    {
        Span<byte> key = stackalloc byte[2 * id.Length];
        Check.That(Convert.TryToHexStringLower(id, key, out _));
        _records.Add(key, _value.Written);
    }

    public void Dispose() => _json.Dispose();
}
