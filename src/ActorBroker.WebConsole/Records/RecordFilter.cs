using System.Text;
using ActorBroker.Log;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.WebConsole.Records;

/// <summary>Decides whether a record matches a query, either in its stored bytes or in the decoded form that the console shows. Allocates
/// only to decode.</summary>
/// <remarks>Not thread-safe.</remarks>
/// <param name="query">Its texts have at most <see cref="LengthMax"/> characters.</param>
internal sealed class RecordFilter(SearchQuery query, RegisteredSchemas schemas, CancellationToken ct)
{
    /// <summary>The longest search text, in characters.</summary>
    public const int LengthMax = 1000;

    private readonly byte[]? _key = BytesOf(query.Key);
    private readonly byte[]? _binaryKey = TextFinder.BinaryOf(query.Key);
    private readonly TextFinder? _text = FinderOf(query.Text);
    private readonly byte[]? _headerName = BytesOf(query.Header?.Split('=', 2)[0]);
    private readonly TextFinder? _headerText = FinderOf(query.Header?.Split('=', 2).ElementAtOrDefault(1));
    private readonly FieldFilter? _fields = string.IsNullOrWhiteSpace(query.Where) ? null : new(query.Where);

    /// <summary>A whole window key is shown as a JSON object.</summary>
    private readonly bool _mayMatchWindow = query.Key is null or ['{', ..] || query.Text is not null;
    private readonly long _sinceMs = query.Since?.ToUnixTimeMilliseconds() ?? long.MinValue;
    private readonly long _untilMs = query.Until?.ToUnixTimeMilliseconds() ?? long.MaxValue;

    /// <summary>False if the batch's bytes show that none of its records matches.</summary>
    public bool MayBeIn(BatchView batch)
    {
        if (batch.MaxTimestamp < _sinceMs) return false;
        if (batch.Codec != CompressionCodec.None) return true;
        if (_headerName is not null && batch.Payload.IndexOf(_headerName) < 0) return false;
        var mayHaveKey = _key is null || _binaryKey is not null || batch.Payload.IndexOf(_key) >= 0;
        return (mayHaveKey && _text?.MayBeIn(batch.Payload) != false) || NeedsDecoding(batch);
    }

    public bool Matches(in Record record)
    {
        if (record.Timestamp < _sinceMs || record.Timestamp >= _untilMs || (_headerName is not null && !HasHeader(record))) return false;
        if (_key is null && _text is null && _fields is null) return true;
        var key = Decoded(record, isKey: true, query.KeyDecoder);
        if (_key is not null && (record.Key.IsNull || !IsKey(record.Key.Span, key))) return false;
        if (_text is null && _fields is null) return true;
        var value = Decoded(record, isKey: false, query.ValueDecoder);
        return (_text is null || Has(_text, record.Value.Span, value) || Has(_text, record.Key.Span, key))
            && _fields?.Matches(OrStored(key, record.Key), OrStored(value, record.Value)) != false;
    }

    private static byte[]? BytesOf(string? text) => text is null ? null : Encoding.UTF8.GetBytes(text);

    private static TextFinder? FinderOf(string? text) => string.IsNullOrEmpty(text) ? null : new(text);

    private static NullableBytes OrStored(byte[]? decoded, NullableBytes stored) => decoded is null || stored.IsNull ? stored : decoded;

    private static bool Has(TextFinder text, ReadOnlySpan<byte> stored, byte[]? decoded) =>
        text.IsIn(stored) || (decoded is not null && text.IsIn(decoded));

    private bool IsKey(ReadOnlySpan<byte> stored, byte[]? decoded) =>
        stored.SequenceEqual(_key) || decoded?.SequenceEqual(_key) == true || (_binaryKey is not null && stored.SequenceEqual(_binaryKey));

    private bool NeedsDecoding(BatchView batch)
    {
        if (query is not { KeyDecoder: DecoderChoice.Auto, ValueDecoder: DecoderChoice.Auto }) return true;
        var hasSchemas = schemas != RegisteredSchemas.None;
        if (!hasSchemas && !_mayMatchWindow) return false;
        using var records = new RecordReader(batch);
        while (records.MoveNext())
        {
            var record = records.Current;
            if (WindowKeys.IsPlausible(record.Key.Span) || (hasSchemas
                && (schemas.MayDescribe(SchemaTag.Of(record, isKey: false)) || schemas.MayDescribe(SchemaTag.Of(record, isKey: true)))))
            {
                return true;
            }
        }

        return records.Error != BatchError.None;    // the scan reports it
    }

    /// <returns>Null if the payload is shown as it is stored.</returns>
    private byte[]? Decoded(in Record record, bool isKey, DecoderChoice decoder)
    {
        var payload = isKey ? record.Key.Span : record.Value.Span;
        if (decoder == DecoderChoice.Text) return null;
        if (decoder != DecoderChoice.Auto) return BytesOf(PlainDecoders.Decode(decoder, payload, RecordViewer.ExportedBytesMax)?.Text);
        if (isKey && WindowKeys.IsPlausible(payload)) return WindowKeys.ToJson(payload);
        var tag = SchemaTag.Of(record, isKey);
        if (!schemas.MayDescribe(tag)) return null;

        // A few bytes can decode to megabytes, so the search's byte limit does not bound this work.
        ct.ThrowIfCancellationRequested();
        var snapshot = schemas.Snapshot ?? throw new Refusal(
            StatusCodes.Status503ServiceUnavailable, $"{schemas.Failure} Choose the text decoder to search the stored bytes.");
        try
        {
            return BytesOf(snapshot.Decode(tag.WithPrefix(schemas.IdOf(tag)!.Value), RecordViewer.ExportedBytesMax).Json);
        }
        catch (FormatException)
        {
            return null;
        }
    }

    private bool HasHeader(in Record record)
    {
        foreach (var header in record.Headers)
        {
            if (header.KeyUtf8.SequenceEqual(_headerName) && _headerText?.IsIn(header.Value.Span) != false) return true;
        }

        return false;
    }
}
