using ActorBroker.Client;
using ActorBroker.Persistence.Storage;
using Akka.Event;
using Akka.Persistence;
using Akka.Persistence.Journal;

namespace ActorBroker.Persistence.Journal;

/// <summary>The format of the records in the events topic.</summary>
internal sealed class EventCodec(PayloadCodec payloads, string topic, SkippedEvents skipped, ILoggingAdapter log)
{
    public PayloadCodec Payloads => payloads;

    /// <summary>Akka does not reuse the sequence number of a rejected event. This record takes its place, so that a key's version stays
    /// equal to its entity's sequence number.</summary>
    public static KeyValue Placeholder(long sequenceNr) =>
        new(null, [PayloadCodec.Header(EventHeaders.SequenceNr, sequenceNr), PayloadCodec.Header(EventHeaders.Rejected, "true")]);

    public KeyValue Encode(IPersistentRepresentation persistent) => persistent.Payload is Tagged tagged
        ? Encode(persistent, tagged.Payload, tagged.Tags, [])
        : Encode(persistent, persistent.Payload, [], []);

    public KeyValue EncodeImported(IPersistentRepresentation persistent, string[] tags, long timestamp) =>
        Encode(persistent, persistent.Payload, tags, [PayloadCodec.Header(EventHeaders.Timestamp, timestamp)]);

    /// <returns>Null for a placeholder, and for a skipped event or a record of another producer, which are logged.</returns>
    /// <exception cref="System.Runtime.Serialization.SerializationException">The event cannot be deserialized.</exception>
    public Persistent? Decode(string persistenceId, KeyRecord record)
    {
        var headers = record.Headers;
        if (PayloadCodec.Number(headers, EventHeaders.SequenceNr) != record.Version)
        {
            log.Warning(
                "Skipped the record at offset {0} of {1}-{2}, with key '{3}': the journal did not write it. Let no other producer write "
                + "to this topic.", record.Offset, topic, record.Partition, persistenceId);
            return null;
        }

        if (record.Value is not { } value)
        {
            return null;
        }

        try
        {
            return new Persistent(
                payloads.Deserialize(value, headers), record.Version, persistenceId,
                PayloadCodec.Text(headers, EventHeaders.AdapterManifest) ?? "", writerGuid: PayloadCodec.Text(headers, EventHeaders.Writer),
                timestamp: PayloadCodec.Number(headers, EventHeaders.Timestamp) ?? record.Timestamp.UtcTicks);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            skipped.OnUnreadable(
                persistenceId, record.Version,
                $"Event {record.Version} of '{persistenceId}', at offset {record.Offset} of {topic}-{record.Partition}, cannot be "
                + $"deserialized: {e.Message}", e);
            return null;
        }
    }

    private KeyValue Encode(IPersistentRepresentation persistent, object payload, IEnumerable<string> tags, List<KeyHeader> headers)
    {
        headers.Add(PayloadCodec.Header(EventHeaders.SequenceNr, persistent.SequenceNr));
        foreach (var tag in tags)
        {
            headers.Add(PayloadCodec.Header(EventHeaders.Tag, tag));
        }

        var value = payloads.Serialize(payload, headers);
        if (persistent.Manifest is { Length: > 0 } manifest)
        {
            headers.Add(PayloadCodec.Header(EventHeaders.AdapterManifest, manifest));
        }

        if (persistent.WriterGuid is { Length: > 0 } writer)
        {
            headers.Add(PayloadCodec.Header(EventHeaders.Writer, writer));
        }

        return new KeyValue(value, headers);
    }
}
