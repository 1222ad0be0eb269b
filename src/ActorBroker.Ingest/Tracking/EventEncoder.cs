using System.Globalization;
using System.Text;
using System.Text.Unicode;
using ActorBroker.Registry.Codecs;

namespace ActorBroker.Ingest.Tracking;

/// <summary>Makes a JSON record of each event of a request. No top-level name comes from the client, which could otherwise fill a table
/// with columns.</summary>
/// <param name="batchSentAt">Most SDKs renew it with each attempt, so it takes precedence over an event's own.</param>
internal sealed class EventEncoder(RecordSet records, EventOrigin origin, Func<Guid> newId, DateTime? batchSentAt, BatchContext context)
{
    public const int EventBytesMax = 64 * ByteSizes.KiB;

    public static readonly RecordSchema Schema = new("JSON", """
        {
          "title": "Event",
          "type": "object",
          "properties": {
            "type": {"type": "string"},
            "event": {"type": "string"},
            "name": {"type": "string"},
            "category": {"type": "string"},
            "userId": {"type": "string"},
            "anonymousId": {"type": "string"},
            "messageId": {"type": "string"},
            "groupId": {"type": "string"},
            "previousId": {"type": "string"},
            "timestamp": {"type": "string", "format": "date-time"},
            "originalTimestamp": {"type": "string", "format": "date-time"},
            "sentAt": {"type": "string", "format": "date-time"},
            "receivedAt": {"type": "string", "format": "date-time"},
            "properties": {"type": "object"},
            "traits": {"type": "object"},
            "context": {"type": "object"},
            "ip": {"type": "string"},
            "writeKey": {"type": "string"}
          },
          "required": ["type", "messageId", "timestamp", "receivedAt", "writeKey"],
          "additionalProperties": false
        }
        """);

    private static readonly string[] Types = ["track", "page", "screen", "identify", "group", "alias"];

    private readonly WireOutput _value = new();

    /// <param name="type">Null: the event names it.</param>
    public void Add(scoped in EventFields fields, string? type)
    {
        type ??= TypeOf(fields);
        var wrongTimestamp = ReadTime(fields, EventField.Timestamp, out var timestamp);
        var wrongOriginal = ReadTime(fields, EventField.OriginalTimestamp, out var originalTimestamp);
        if ((WhyInvalid(fields, type) ?? wrongTimestamp ?? wrongOriginal) is { } reason)
        {
            records.Reject(reason, fields.Text);
            return;
        }

        _value.Length = 0;
        _value.Bytes("{\"type\":\""u8);
        _value.Text(type!);
        _value.Bytes("\""u8);
        for (var field = EventField.Event; field <= EventField.PreviousId; field++) WriteText(field, fields[field]);
        if (fields[EventField.MessageId].IsEmpty) WriteSafeText("messageId"u8, newId().ToString());
        WriteTimes(fields, timestamp, originalTimestamp);
        WriteObjects(fields);
        if (origin.Address is not null) WriteSafeText("ip"u8, origin.Address);
        WriteSafeText("writeKey"u8, origin.WriteKey);
        _value.Bytes("}"u8);
        records.Add(KeyOf(fields), _value.Written);
    }

    private static string? TypeOf(scoped in EventFields fields)
    {
        if (fields[EventField.Type] is not [(byte)'"', .. var name, _]) return null;
        foreach (var type in Types)
        {
            if (Ascii.EqualsIgnoreCase(name, type)) return type;
        }

        return null;
    }

    private static string? WhyInvalid(scoped in EventFields fields, string? type)
    {
        if (fields.Text[0] != '{') return "it is not a JSON object";
        if (fields.Text.Length > EventBytesMax) return $"it has {fields.Text.Length} bytes, and the limit is {EventBytesMax}";
        if (fields.Depth > RecordSet.DepthMax) return $"it is nested {fields.Depth} levels deep, and the limit is {RecordSet.DepthMax}";
        if (!Utf8.IsValid(fields.Text)) return "it is not valid UTF-8";
        if (type is null) return $"its type is none of {string.Join(", ", Types)}";
        if (type == "track" && fields[EventField.Event].IsEmpty) return "a track event needs its name in the member event";

        for (var field = EventField.Event; field <= EventField.PreviousId; field++)
        {
            if (fields[field] is [(byte)'{' or (byte)'[' or (byte)'t' or (byte)'f', ..]) return Wrong(field, "a string or a number");
        }

        for (var field = EventField.Properties; field <= EventField.Context; field++)
        {
            if (fields[field] is [not (byte)'{', ..]) return Wrong(field, "an object");
        }

        return null;
    }

    /// <returns>Why the member is invalid, or null.</returns>
    private static string? ReadTime(scoped in EventFields fields, EventField field, out DateTime? time) =>
        TimeText.TryRead(fields[field], out time) ? null : Wrong(field, "a time such as 2024-03-01T10:00:00Z, or Unix time");

    private static string Wrong(EventField field, string kind) =>
        $"its {Encoding.UTF8.GetString(EventFields.NameOf(field))} must be {kind}";

    private static ReadOnlySpan<byte> KeyOf(scoped in EventFields fields)
    {
        var field = fields[EventField.UserId].IsEmpty ? EventField.AnonymousId : EventField.UserId;
        var id = fields[field];
        return id is not [(byte)'"', ..] ? id : id.Contains((byte)'\\') ? Encoding.UTF8.GetBytes(fields.StringOf(field)!) : id[1..^1];
    }

    /// <summary>An event that has both times has its caller's in <c>timestamp</c>, which the device's clock has not set.</summary>
    private void WriteTimes(scoped in EventFields fields, DateTime? timestamp, DateTime? originalTimestamp)
    {
        var (original, sent) = (originalTimestamp ?? timestamp, batchSentAt ?? fields.TimeOf(EventField.SentAt));
        var time = timestamp is not null && originalTimestamp is not null ? timestamp
            : original is null || sent is null ? original
            : ClockCorrection.Apply(original.Value, sent.Value, origin.ReceivedAt);
        WriteTime("timestamp"u8, time ?? origin.ReceivedAt);
        WriteTime("originalTimestamp"u8, original);
        WriteTime("sentAt"u8, sent);
        WriteTime("receivedAt"u8, origin.ReceivedAt);
    }

    private void WriteObjects(scoped in EventFields fields)
    {
        for (var field = EventField.Properties; field <= EventField.Traits; field++)
        {
            if (fields[field].IsEmpty) continue;
            WriteName(EventFields.NameOf(field));
            _value.Bytes(fields[field]);
        }

        if (context.IsEmpty && fields[EventField.Context].IsEmpty) return;
        WriteName("context"u8);
        context.WriteMerged(fields[EventField.Context], _value);
    }

    /// <param name="json">A string, a number, which becomes a string, or nothing.</param>
    private void WriteText(EventField field, ReadOnlySpan<byte> json)
    {
        if (json.IsEmpty) return;
        var quote = json[0] == '"' ? default : "\""u8;
        WriteName(EventFields.NameOf(field));
        _value.Bytes(quote);
        _value.Bytes(json);
        _value.Bytes(quote);
    }

    /// <param name="text">It has no character that JSON escapes.</param>
    private void WriteSafeText(ReadOnlySpan<byte> name, string text)
    {
        WriteName(name);
        _value.Bytes("\""u8);
        _value.Text(text);
        _value.Bytes("\""u8);
    }

    private void WriteTime(ReadOnlySpan<byte> name, DateTime? time)
    {
        if (time is null) return;
        WriteName(name);
        _value.Bytes("\""u8);

        // The round-trip format is several times faster than a custom one. Tables and databases keep no more than microseconds.
        Check.That(time.Value.TryFormat(_value.GetSpan(40), out _, "O", CultureInfo.InvariantCulture));
        _value.Advance(time.Value.Microsecond == 0 ? "2027-01-05T12:00:00.000".Length : "2027-01-05T12:00:00.000000".Length);
        _value.Bytes("Z\""u8);
    }

    private void WriteName(ReadOnlySpan<byte> name)
    {
        _value.Bytes(",\""u8);
        _value.Bytes(name);
        _value.Bytes("\":"u8);
    }
}
