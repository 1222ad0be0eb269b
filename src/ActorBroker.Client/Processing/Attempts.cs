using ActorBroker.Client.Consuming;
using ActorBroker.Client.Retrying;

namespace ActorBroker.Client.Processing;

/// <summary>One attempt at a record, until it is done with.</summary>
/// <param name="failures">Attempts at it that have failed since it was read.</param>
/// <param name="handBack">Null: there are no retries.</param>
/// <returns>After which it is to be tried again where it is; null: it need not come again. An exception: it is not done, and processing cannot go on.</returns>
internal delegate Task<TimeSpan?> Attempt(RawRecord record, int failures, HandBack? handBack, CancellationToken ct);

/// <summary>The application's side of processing: its types and its handler. Runs on the thread pool, for many records at a time.</summary>
internal sealed class Attempts<TKey, TValue>(ProcessingOptions<TKey, TValue> options, Func<ConsumeResult<TKey, TValue>, CancellationToken, Task> handler)
{
    private readonly IDeserializer<TKey> _keys = options.Consumer.KeyDeserializer ?? Deserializers.Default<TKey>();
    private readonly IDeserializer<TValue> _values = options.Consumer.ValueDeserializer ?? Deserializers.Default<TValue>();

    /// <inheritdoc cref="Attempt"/>
    public async Task<TimeSpan?> RunAsync(RawRecord record, int failures, HandBack? handBack, CancellationToken ct)
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        var receipt = handBack is null ? null : Receipt.Of(record, handBack.Topic, failures);
        try
        {
            if (Read(record, receipt) is { } read) await handler(read, ct).ConfigureAwait(false);
        }
        catch (Exception thrown) when (receipt is not null && !ct.IsCancellationRequested)
        {
            receipt.Fail(RecordFailure.Of(thrown));
        }

        if (handBack?.Retries is not { } retries || receipt?.Close() is not { } failure) return null;
        if (options.KeepsKeyOrder && !failure.IsFinal && receipt.Retries < retries.Settings.Attempts)
        {
            var delay = failure.Delay ?? retries.Settings.DelayOf(receipt.Retries + 1, retries.DelayMax);
            return delay < retries.DelayMax ? delay : retries.DelayMax;
        }

        await handBack.StoreAsync(receipt, options.KeepsKeyOrder ? failure with { IsFinal = true } : failure, ct).ConfigureAwait(false);
        return null;
    }

    private static T Read<T>(IDeserializer<T> deserializer, byte[]? bytes) => bytes is null ? RecordCursor<TKey, TValue>.NullOf<T>() : deserializer.Deserialize(bytes);

    /// <returns>Null: it cannot be read, which its receipt says.</returns>
    /// <exception cref="RecordFormatException">It cannot be read, and has no receipt.</exception>
    private ConsumeResult<TKey, TValue>? Read(RawRecord record, Receipt? receipt)
    {
        var what = "key";
        try
        {
            var key = Read(_keys, record.Key);
            what = "value";
            var value = Read(_values, record.Value);
            return new(record.TopicPartition, record.Offset, record.TimestampMs, key, value, record.Headers, record.LeaderEpoch) { Receipt = receipt };
        }
        catch (Exception cause)
        {
            var failure = RecordFailure.OfUnreadable(what, cause);
            if (receipt is null) throw new RecordFormatException($"{record.TopicPartition}, offset {record.Offset}: {failure.Reason}", cause);
            receipt.Fail(failure);
            return null;
        }
    }
}
