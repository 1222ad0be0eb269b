using ActorBroker.Client.Consuming;
using ActorBroker.Client.Retrying;
using ActorBroker.Client.Telemetry;

namespace ActorBroker.Client.Processing;

/// <summary>Runs one attempt at a record, including any forwarding to the retry topic.</summary>
/// <param name="failures">The failed attempts since the record was read.</param>
/// <param name="forwarder">Null without retries.</param>
/// <returns>The delay before the record is retried in this process, without the retry topic; null if the record is finished. An exception
/// leaves the record unfinished and stops processing.</returns>
internal delegate Task<TimeSpan?> Attempt(RawRecord record, int failures, RetryForwarder? forwarder, CancellationToken ct);

/// <summary>Deserializes records and calls the application's handler. Runs concurrently on the thread pool.</summary>
internal sealed class Attempts<TKey, TValue>(
    BrokerClient client, ProcessingOptions<TKey, TValue> options, Func<ConsumeResult<TKey, TValue>, CancellationToken, Task> handler)
{
    private readonly RecordDecoder<TKey, TValue> _decoder =
        new(client, options.Consumer.KeyDeserializer, options.Consumer.ValueDeserializer);

    /// <inheritdoc cref="Attempt"/>
    public async Task<TimeSpan?> RunAsync(RawRecord record, int failures, RetryForwarder? forwarder, CancellationToken ct)
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        var receipt = forwarder is null ? null : Receipt.Of(record, forwarder.Topic, failures);
        var topic = receipt?.Origin.Topic ?? record.Topic;
        Task? preparation;
        do
        {
            preparation = _decoder.Prepare(topic, record.Headers, record.Key, record.Value, ct);
        }
        while (preparation is not null && !await _decoder.WaitAsync(preparation, ct).ConfigureAwait(false));

        try
        {
            if (Read(record, topic, preparation, receipt) is { } read) await HandleAsync(read, ct).ConfigureAwait(false);
        }
        catch (Exception thrown) when (receipt is not null && !ct.IsCancellationRequested)
        {
            receipt.Fail(RecordFailure.Of(thrown));
        }

        if (forwarder?.Retries is not { } retries || receipt?.Close() is not { } failure) return null;
        var keepsOrder = !options.AllowsOvertaking && record.Key is not null;
        if (keepsOrder && !failure.IsFinal && receipt.Retries < retries.Settings.Attempts)
        {
            var delay = failure.Delay ?? retries.Settings.DelayOf(receipt.Retries + 1, retries.DelayMax);
            return delay < retries.DelayMax ? delay : retries.DelayMax;
        }

        await forwarder.StoreAsync(receipt, keepsOrder ? failure with { IsFinal = true } : failure, ct).ConfigureAwait(false);
        return null;
    }

    private Task HandleAsync(ConsumeResult<TKey, TValue> record, CancellationToken ct) =>
        ProcessObservation.Begin(record, options.Consumer.GroupId, options.Consumer.IsTraced) is { } observation
            ? observation.RunAsync(handler, record, ct)
            : handler(record, ct);

    /// <returns>Null if deserialization failed; the receipt has the failure.</returns>
    /// <exception cref="RecordFormatException">Deserialization failed, and there is no receipt.</exception>
    private ConsumeResult<TKey, TValue>? Read(RawRecord record, string topic, Task? preparation, Receipt? receipt)
    {
        var what = "key";
        try
        {
            if (RecordDecoder<TKey, TValue>.FormatErrorOf(preparation) is { } unreadable)
            {
                what = "record";
                throw unreadable;
            }

            var key = _decoder.ReadKey(record.Key, topic, record.Headers);
            what = "value";
            var value = _decoder.ReadValue(record.Value, topic, record.Headers);
            return new(
                record.TopicPartition, record.Offset, record.TimestampMs, key, value, record.Headers,
                record.LeaderEpoch)
            { Receipt = receipt };
        }
        catch (Exception cause)
        {
            var failure = RecordFailure.OfUnreadable(what, cause);
            if (receipt is null)
            {
                throw new RecordFormatException($"{record.TopicPartition}, offset {record.Offset}: {failure.Reason}", cause);
            }

            receipt.Fail(failure);
            return null;
        }
    }
}
