using System.Buffers;
using System.ComponentModel;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using ActorBroker.Log;
using ActorBroker.Registry.Codecs;
using ActorBroker.WebConsole.Http;

namespace ActorBroker.WebConsole.Records;

internal enum PayloadFormat
{
    Json,
    Text,
    Bytes,
    Avro,
    Protobuf,
    JsonSchema,
    Integer,
    Float,
    Uuid,
    Window,
}

/// <summary>A decoded key, value or header value.</summary>
internal sealed record Payload(
    PayloadFormat Format,
    [property: Description("Hexadecimal for bytes, JSON for data with a schema, otherwise the text.")] string Text,
    [property: Description("The full stored size.")] int Bytes,
    [property: Description("The text is truncated.")] bool IsCut)
{
    public int? SchemaId { get; init; }

    [Description("For a single record: JSON that its schema encodes to exactly these bytes, if there is any.")]
    public string? Input { get; init; }

    [Description("Why its schema or the chosen decoder could not decode it.")]
    public string? Problem { get; init; }
}

internal sealed record HeaderView(string Name, Payload? Value = null);

internal sealed record RecordView(
    int Partition,
    long Offset,
    [property: Description("Milliseconds since 1970.")] long Time,
    [property: Description("May be truncated.")] IReadOnlyList<HeaderView> Headers,
    int HeaderCount,
    Payload? Key = null,
    [property: Description("Absent for a tombstone.")] Payload? Value = null);

/// <summary>Decodes records for one caller: by their schemas, or as JSON, text or bytes. A view's size is bounded, however large the record
/// is.</summary>
/// <remarks>Belongs to one request.</remarks>
/// <param name="bytesMax">The number of bytes shown of a key or a value.</param>
internal sealed class RecordViewer(ApiCall call, int bytesMax)
{
    /// <summary>The limit for a record in a list.</summary>
    public const int ListedBytesMax = 2 * ByteSizes.KiB;

    /// <summary>The limit for a single record.</summary>
    public const int FullViewBytesMax = 256 * ByteSizes.KiB;

    public const int ExportedBytesMax = 8 * ByteSizes.MiB;

    private const int HeadersMax = 50;
    private const int NameLengthMax = 200;

    private static readonly SearchValues<byte> Unprintable = SearchValues.Create(
        [.. Enumerable.Range(0, 32).Except([9, 10, 13, 27]).Select(code => (byte)code)]);
    private RegisteredSchemas? _schemas;

    public DecoderChoice KeyDecoder { get; init; }

    public DecoderChoice ValueDecoder { get; init; }

    public async Task<RecordView> ShowAsync(StoredRecord record) => new(
        record.Partition,
        record.Offset,
        record.TimestampMs,
        [.. record.Headers.Take(HeadersMax).Select(Show)],
        record.Headers.Count,
        await ShowAsync(record, isKey: true, KeyDecoder),
        await ShowAsync(record, isKey: false, ValueDecoder));

    private static Payload Plain(byte[] bytes, int bytesMax)
    {
        if (!Utf8.IsValid(bytes) || bytes.AsSpan().ContainsAny(Unprintable))
        {
            return PlainDecoders.Decode(DecoderChoice.Bytes, bytes, bytesMax)!;
        }

        var text = Encoding.UTF8.GetString(bytes, 0, Math.Min(bytes.Length, bytesMax));
        var isTruncated = bytes.Length > bytesMax;
        return new Payload(
            IsJson(bytes) ? PayloadFormat.Json : PayloadFormat.Text, isTruncated ? text.TrimEnd('\uFFFD') : text, bytes.Length,
            isTruncated);
    }

    private static bool IsJson(ReadOnlySpan<byte> bytes)
    {
        if (bytes.TrimStart(" \t\r\n"u8) is not [(byte)'{' or (byte)'[', ..]) return false;
        try
        {
            var reader = new Utf8JsonReader(bytes);
            return reader.Read() && reader.TrySkip() && !reader.Read();
        }
        catch (JsonException)
        {
            return false;
        }
    }

    private HeaderView Show(RecordHeader header) =>
        new(MessageFormat.Shorten(header.Key, NameLengthMax), header.Value is null ? null : Plain(header.Value, bytesMax / 8));

    private async Task<Payload?> ShowAsync(StoredRecord record, bool isKey, DecoderChoice decoder)
    {
        if ((isKey ? record.Key : record.Value) is not { } bytes) return null;
        if (decoder != DecoderChoice.Auto)
        {
            return PlainDecoders.Decode(decoder, bytes, bytesMax)
                ?? Plain(
                    bytes, bytesMax) with
                { Problem = $"The {decoder} decoder does not take {MessageFormat.Count(bytes.Length, "byte")}." };
        }

        var isWindow = isKey && WindowKeys.IsPlausible(bytes);
        if (isWindow && PlainDecoders.Decode(DecoderChoice.Window, bytes, bytesMax) is { } window) return window;
        if (!SchemaTag.Of(bytes, record.Headers, isKey).NamesSchema) return Plain(bytes, bytesMax);
        _schemas ??= await RegisteredSchemas.ReadAsync(call);
        if (_schemas.Snapshot is not { } schemas) return Plain(bytes, bytesMax) with { Problem = _schemas.Failure };
        var tag = SchemaTag.Of(bytes, record.Headers, isKey);
        if (_schemas.IdOf(tag) is not { } id) return Plain(bytes, bytesMax) with { Problem = $"Schema {tag.Guid} not found." };
        try
        {
            var (type, json, isTruncated) = schemas.Decode(tag.IsInHeader ? tag.WithPrefix(id) : bytes, bytesMax);
            var format = type switch { "AVRO" => PayloadFormat.Avro, "PROTOBUF" => PayloadFormat.Protobuf, _ => PayloadFormat.JsonSchema };
            var input = bytesMax == FullViewBytesMax && !isTruncated && !tag.IsInHeader ? InputOf(schemas, id, bytes) : null;
            return new Payload(format, json, bytes.Length, isTruncated) { SchemaId = id, Input = input };
        }
        catch (FormatException cause)
        {
            return Plain(bytes, bytesMax) with { Problem = MessageFormat.Shorten(cause.Message, NameLengthMax) };
        }
    }

    /// <returns>Null if editing would silently change something else, such as dropping unknown fields.</returns>
    private static string? InputOf(SchemaSnapshot schemas, int id, byte[] bytes)
    {
        try
        {
            var json = schemas.DecodeForEditing(bytes);
            return json.Length <= FullViewBytesMax && schemas.Encode(id, json, message: null).SequenceEqual(bytes) ? json : null;
        }
        catch (FormatException)
        {
            return null;
        }
    }
}
