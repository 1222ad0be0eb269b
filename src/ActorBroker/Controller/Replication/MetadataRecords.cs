using System.Text.Json;
using ActorBroker.Cluster;
using ActorBroker.Log;

namespace ActorBroker.Controller.Replication;

/// <summary>The format of the metadata log. Each proposal is one batch with one record, which makes it atomic.</summary>
/// <remarks><code>key    null, or a <see cref="CommandReceipt"/> as JSON
/// value  [[manifest, event], …]   JSON; manifests and events as in <see cref="StateSerializer"/></code></remarks>
internal static class MetadataRecords
{
    /// <summary>Largest record, in bytes: a topic of 100,000 partitions has about a tenth of it.</summary>
    public const int BytesMax = 32 * ByteSizes.MiB;

    public static byte[] Batch(IReadOnlyList<IMetadataEvent> events, long timestampMs)
    {
        using var value = new MemoryStream();
        using (var json = new Utf8JsonWriter(value))
        {
            json.WriteStartArray();
            foreach (var each in events)
            {
                json.WriteStartArray();
                json.WriteStringValue(StateSerializer.ManifestOf(each));
                json.WriteRawValue(StateSerializer.Write(each), skipInputValidation: true);
                json.WriteEndArray();
            }

            json.WriteEndArray();
        }

        var batch = new BatchWriter();
        var key = NullableBytes.Null;
        if (events is CommandEvents command)
        {
            key = JsonSerializer.SerializeToUtf8Bytes(command.Receipt, ReceiptJson.Default.CommandReceipt).AsSpan();
        }

        batch.Add(timestampMs, key, value.GetBuffer().AsSpan(0, (int)value.Length));
        return batch.ToArray();
    }

    /// <summary>The events of a batch; empty for a control batch.</summary>
    /// <exception cref="JsonException">The batch does not hold metadata events.</exception>
    public static IReadOnlyList<IMetadataEvent> Read(BatchView batch)
    {
        var events = new List<IMetadataEvent>();
        if (batch.IsControl)
        {
            return events;
        }

        CommandReceipt? receipt = null;
        using var records = new RecordReader(batch);
        while (records.MoveNext())
        {
            if (!records.Current.Key.Span.IsEmpty)
            {
                receipt = JsonSerializer.Deserialize(records.Current.Key.Span, ReceiptJson.Default.CommandReceipt);
            }

            var json = new Utf8JsonReader(records.Current.Value.Span);
            using var document = JsonDocument.ParseValue(ref json);
            try
            {
                foreach (var each in document.RootElement.EnumerateArray())
                {
                    events.Add((IMetadataEvent)StateSerializer.Read(each[0].GetString() ?? "", each[1]));
                }
            }
            catch (Exception other)
                when (other is InvalidOperationException or IndexOutOfRangeException or ArgumentException or InvalidCastException)
            {
                throw new JsonException($"a metadata record is not a list of [manifest, event]: {other.Message}", other);
            }
        }

        return records.Error != BatchError.None ? throw new JsonException($"a metadata record cannot be read: {records.Error}")
            : receipt is null ? events
            : new CommandEvents(events, receipt);
    }
}
