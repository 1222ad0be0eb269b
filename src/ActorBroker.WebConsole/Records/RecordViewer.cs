using System.Buffers;
using System.ComponentModel;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using ActorBroker.Connect.Schemas;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Sessions.Rights;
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
}

/// <summary>A key, a value or the value of a header, made readable.</summary>
internal sealed record Payload(
    PayloadFormat Format,
    [property: Description("Bytes in hexadecimal; what a schema describes as JSON; all else as it is.")] string Text,
    [property: Description("Of the whole, as it is stored.")] int Bytes,
    [property: Description("The text is only its beginning.")] bool IsCut)
{
    public int? SchemaId { get; init; }

    [Description("Why it is not shown by the schema that it seems to name.")]
    public string? Problem { get; init; }
}

internal sealed record HeaderView(string Name, Payload? Value = null);

internal sealed record RecordView(
    int Partition,
    long Offset,
    [property: Description("Milliseconds since 1970.")] long Time,
    [property: Description("The first of them, where there are many.")] IReadOnlyList<HeaderView> Headers,
    int HeaderCount,
    Payload? Key = null,
    [property: Description("Missing: a tombstone.")] Payload? Value = null);

/// <summary>Makes records readable for one caller: by their schemas, as JSON, as text, or as bytes. However large a record is, its view is not.</summary>
/// <remarks>Owner: one request.</remarks>
/// <param name="bytesMax">Of a key or a value that are shown.</param>
internal sealed class RecordViewer(Call call, int bytesMax)
{
    /// <summary>For a record among many.</summary>
    public const int ListedBytesMax = 2 * ByteSizes.KiB;

    /// <summary>For one by itself.</summary>
    public const int WholeBytesMax = 256 * ByteSizes.KiB;

    private const int HeadersMax = 50;
    private const int NameLettersMax = 200;

    /// <summary>Each is parsed anew for a request.</summary>
    private const int SchemasMax = 20;

    private static readonly SearchValues<byte> Unprintable = SearchValues.Create([.. Enumerable.Range(0, 32).Except([9, 10, 13, 27]).Select(code => (byte)code)]);
    private readonly Dictionary<int, Task<PayloadDecoder>> _decoders = [];

    public async Task<RecordView> ShowAsync(StoredRecord record) => new(
        record.Partition,
        record.Offset,
        record.TimestampMs,
        [.. record.Headers.Take(HeadersMax).Select(Show)],
        record.Headers.Count,
        await ShowAsync(record.Key),
        await ShowAsync(record.Value));

    private static Payload Plain(byte[] bytes, int bytesMax)
    {
        if (!Utf8.IsValid(bytes) || bytes.AsSpan().ContainsAny(Unprintable))
        {
            var shown = Math.Min(bytes.Length, bytesMax / 4);
            return new Payload(PayloadFormat.Bytes, Convert.ToHexStringLower(bytes, 0, shown), bytes.Length, shown < bytes.Length);
        }

        var text = Encoding.UTF8.GetString(bytes, 0, Math.Min(bytes.Length, bytesMax));
        var isCut = bytes.Length > bytesMax;
        return new Payload(IsJson(bytes) ? PayloadFormat.Json : PayloadFormat.Text, isCut ? text.TrimEnd('\uFFFD') : text, bytes.Length, isCut);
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

    private HeaderView Show(RecordHeader header) => new(Words.Cut(header.Key, NameLettersMax), header.Value is null ? null : Plain(header.Value, bytesMax / 8));

    private async Task<Payload?> ShowAsync(byte[]? bytes)
    {
        if (bytes is null) return null;

        // Who asks the registry makes its topic: a cluster that has none is not given one for bytes that begin with a zero.
        if (PayloadDecoder.SchemaIdOf(bytes) is not { } id || call.Image.Topic(SchemaRegistry.Topic) is null) return Plain(bytes, bytesMax);
        try
        {
            var decoder = await DecoderOfAsync(id);
            var (json, isCut) = decoder.Decode(bytes, bytesMax);
            var format = decoder.SchemaType switch { "AVRO" => PayloadFormat.Avro, "PROTOBUF" => PayloadFormat.Protobuf, _ => PayloadFormat.JsonSchema };
            return new Payload(format, json, bytes.Length, isCut) { SchemaId = id };
        }
        catch (FormatException cause)
        {
            return Plain(bytes, bytesMax) with { Problem = Words.Cut(cause.Message, NameLettersMax) };
        }
    }

    private Task<PayloadDecoder> DecoderOfAsync(int id)
    {
        if (_decoders.TryGetValue(id, out var known)) return known;
        if (_decoders.Count == SchemasMax) throw new FormatException($"These records name more than {SchemasMax} schemas. Open this one by itself.");
        return _decoders[id] = call.Services.Host.Registry().FindDecoderAsync(id, Allows, call.Ct);

        bool Allows(AccessOperation operation, string? topic) => call.Caller.Has(topic is null ? Need.OnCluster(operation) : new Need(operation, ResourceKind.Topic, topic));
    }
}
