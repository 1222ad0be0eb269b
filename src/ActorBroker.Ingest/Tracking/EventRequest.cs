using System.Text.Json;
using System.Text.Unicode;

namespace ActorBroker.Ingest.Tracking;

/// <summary>What the node knows about a request's events.</summary>
/// <param name="Address">Null unless the client's address is stored.</param>
/// <param name="ReceivedAt">In UTC.</param>
internal sealed record EventOrigin(string WriteKey, string? Address, DateTime ReceivedAt);

/// <summary>The body of a request in Segment's protocol: one event, or a batch of them.</summary>
internal sealed class EventRequest
{
    public const int EventsMax = 10_000;

    private readonly ArraySegment<byte> _body;
    private readonly string? _type;
    private readonly Range _events, _context;
    private readonly DateTime? _sentAt;

    /// <param name="body">It is changed in place.</param>
    /// <param name="type">The type of a single event, which its route gives. Null for a batch.</param>
    /// <exception cref="HttpRefusal">The body is not one JSON object, or a batch has no events.</exception>
    public EventRequest(ArraySegment<byte> body, string? type)
    {
        (_body, _type) = (JsonRepair.Apply(body), type);
        var fields = Parse(_body);
        WriteKey = fields.StringOf(EventField.WriteKey);
        if (type is not null) return;

        if (fields.Raw(EventField.Batch) is not [(byte)'[', ..])
        {
            throw HttpRefusal.BadRequest("""The body has no array named batch. Send {"batch": [EVENT, ...]}.""");
        }

        (_events, _sentAt) = (fields.RangeOf(EventField.Batch), fields.TimeOf(EventField.SentAt));
        _context = fields[EventField.Context] is [(byte)'{', ..] ? fields.RangeOf(EventField.Context) : default;
        if (_body.AsSpan()[_context].Length > EventEncoder.EventBytesMax)
        {
            throw HttpRefusal.TooLarge($"The batch's context has more than {EventEncoder.EventBytesMax} bytes. Send a smaller one.");
        }

        if (!Utf8.IsValid(_body.AsSpan()[_context]))
        {
            throw HttpRefusal.BadRequest("The batch's context is not valid UTF-8. Encode the body as UTF-8.");
        }
    }

    /// <summary>The key in the body, if there is one.</summary>
    public string? WriteKey { get; }

    /// <param name="newId">Makes the ID of an event that has none.</param>
    /// <exception cref="HttpRefusal">There are too many events.</exception>
    public void Encode(RecordSet records, EventOrigin origin, Func<Guid> newId)
    {
        var encoder = new EventEncoder(records, origin, newId, _sentAt, new BatchContext(_body.AsMemory()[_context]));
        if (_type is not null)
        {
            encoder.Add(Parse(_body), _type);
            return;
        }

        var events = _body.AsSpan()[_events];
        var reader = EventFields.ReaderOf(events);
        for (var count = 1; reader.Read() && reader.TokenType != JsonTokenType.EndArray; count++)
        {
            if (count > EventsMax) throw HttpRefusal.TooLarge($"The batch has more than {EventsMax} events. Send fewer at a time.");
            encoder.Add(new EventFields(ref reader, events), type: null);
        }
    }

    private static EventFields Parse(ReadOnlySpan<byte> body)
    {
        try
        {
            var reader = EventFields.ReaderOf(body);
            var fields = new EventFields(ref reader, body);
            return !reader.Read() && fields.Text[0] == '{' ? fields : throw HttpRefusal.BadRequest("The body must be one JSON object.");
        }
        catch (JsonException cause)
        {
            throw HttpRefusal.BadRequest(
                body.IsEmpty ? "The body is empty. Send a JSON object."
                : $"The body is not valid JSON at byte {cause.BytePositionInLine}. In a page, send JSON.stringify(event).");
        }
    }
}
