using ActorBroker.Client.Consuming;
using ActorBroker.Client.Retrying;

namespace ActorBroker.Client.Processing;

/// <summary>Runs one attempt at a record, including any forwarding to the retry topic.</summary>
/// <param name="failures">The failed attempts since the record was read.</param>
/// <param name="forwarder">Null without retries.</param>
/// <returns>The delay before retrying it in place, or null if it is finished. An exception leaves it unfinished and stops
/// processing.</returns>
internal delegate Task<TimeSpan?> Attempt(RawRecord record, int failures, RetryForwarder? forwarder, CancellationToken ct);

/// <summary>Deserializes records and calls the application's handler. Runs concurrently on the thread pool.</summary>
internal sealed class Attempts<TKey, TValue>(
    ProcessingOptions<TKey, TValue> options, Func<ConsumeResult<TKey, TValue>, CancellationToken, Task> handler)
{
    private readonly IDeserializer<TKey> _keys = options.Consumer.KeyDeserializer ?? Deserializers.Default<TKey>();
    private readonly IDeserializer<TValue> _values = options.Consumer.ValueDeserializer ?? Deserializers.Default<TValue>();

    /// <inheritdoc cref="Attempt"/>
    public async Task<TimeSpan?> RunAsync(RawRecord record, int failures, RetryForwarder? forwarder, CancellationToken ct)
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        var receipt = forwarder is null ? null : Receipt.Of(record, forwarder.Topic, failures);
        try
        {
            if (Read(record, receipt) is { } read) await handler(read, ct).ConfigureAwait(false);
        }
        catch (Exception thrown) when (receipt is not null && !ct.IsCancellationRequested)
        {
            receipt.Fail(RecordFailure.Of(thrown));
        }

        if (forwarder?.Retries is not { } retries || receipt?.Close() is not { } failure) return null;
        if (options.KeepsKeyOrder && !failure.IsFinal && receipt.Retries < retries.Settings.Attempts)
        {
            var delay = failure.Delay ?? retries.Settings.DelayOf(receipt.Retries + 1, retries.DelayMax);
            return delay < retries.DelayMax ? delay : retries.DelayMax;
        }

        await forwarder.StoreAsync(receipt, options.KeepsKeyOrder ? failure with { IsFinal = true } : failure, ct).ConfigureAwait(false);
        return null;
    }

    private static T Read<T>(IDeserializer<T> deserializer, byte[]? bytes) =>
        bytes is null ? RecordCursor<TKey, TValue>.NullOf<T>() : deserializer.Deserialize(bytes);

    /// <returns>Null if deserialization failed; the receipt has the failure.</returns>
    /// <exception cref="RecordFormatException">Deserialization failed, and there is no receipt.</exception>
    private ConsumeResult<TKey, TValue>? Read(RawRecord record, Receipt? receipt)
    {
        var what = "key";
        try
        {
            var key = Read(_keys, record.Key);
            what = "value";
            var value = Read(_values, record.Value);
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
