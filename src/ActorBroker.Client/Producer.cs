using ActorBroker.Client.Producing;
using ActorBroker.Client.Telemetry;

namespace ActorBroker.Client;

/// <summary>Produces records. Thread-safe: share one among topics and callers.</summary>
/// <remarks>Records of a partition are written in call order. With idempotence, an acknowledged record is written exactly once.</remarks>
public sealed class Producer<TKey, TValue> : IAsyncDisposable
{
    private readonly RecordSender<TKey, TValue> _sender;

    /// <summary>For dependency injection. Unlike <see cref="BrokerClient.CreateProducer"/>, it applies the options that a hosted
    /// application has configured for these types.</summary>
    public Producer(BrokerClient client, ProducerOptions<TKey, TValue>? options = null)
    {
        ArgumentNullException.ThrowIfNull(client);
        _sender = ProducerStart.Start(client, client.Host?.Configure(options) ?? options ?? new ProducerOptions<TKey, TValue>());
    }

    internal Producer(RecordSender<TKey, TValue> sender) => _sender = sender;

    /// <summary>For callers that receive outcomes without a task per record.</summary>
    internal RecordSender<TKey, TValue> Sender => _sender;

    /// <summary>Sends a record, and completes when it is acknowledged. Waits asynchronously while the buffer is full.</summary>
    /// <param name="ct">Cancels only the wait for buffer space. A buffered record is still sent.</param>
    /// <exception cref="ProduceException">The write failed, or its outcome is unknown.</exception>
    /// <exception cref="BrokerTimeoutException">The buffer stayed full for max-block.</exception>
    /// <exception cref="UnknownTopicOrPartitionException">The topic does not exist, and was not created.</exception>
    /// <exception cref="RecordFormatException">A serializer refused the key or the value.</exception>
    /// <exception cref="ClientClosedException">The producer is disposed, or its actor system has ended.</exception>
    public Task<RecordMetadata> SendAsync(ProducerRecord<TKey, TValue> record, CancellationToken ct = default)
    {
        if (ct.IsCancellationRequested)
        {
            return Task.FromCanceled<RecordMetadata>(ct);
        }

        var outcome = new TaskOutcome(_sender.Shared.Transactions);
        _sender.Send(record, outcome, ct);
        return outcome.Task;
    }

    /// <summary>Like <see cref="SendAsync"/>, but avoids allocating a task per record.</summary>
    /// <param name="outcome">Receives the result. One instance can serve many records.</param>
    /// <param name="ct">Cancels only the wait for buffer space.</param>
    public void Send(in ProducerRecord<TKey, TValue> record, ISendOutcome outcome, CancellationToken ct = default)
    {
        ArgumentNullException.ThrowIfNull(outcome);
        _sender.Send(
            record, _sender.Shared.Transactions is { } transactions ? new TransactionalOutcome(transactions, outcome) : outcome, ct);
    }

    /// <summary>Sends all buffered records now, and completes when each has succeeded or failed.</summary>
    /// <param name="ct">Ends the wait.</param>
    public Task FlushAsync(CancellationToken ct = default) => _sender.Shared.FlushAsync(ct);

    /// <summary>Begins a transaction, which covers subsequent records and the consumer offsets added to it. The first transaction fences
    /// earlier producers with the same <see cref="ProducerOptions{TKey, TValue}.TransactionalId"/>.</summary>
    /// <exception cref="InvalidOperationException">The producer has no TransactionalId, or its last transaction is still open.</exception>
    /// <exception cref="ProducerFencedException">A newer producer has taken over.</exception>
    /// <exception cref="BrokerException">The broker returned an error, or was unreachable for delivery-timeout.</exception>
    public Task<ProducerTransaction> BeginTransactionAsync(CancellationToken ct = default) => _sender.Shared.Transactions?.BeginAsync(ct)
        ?? throw new InvalidOperationException("This producer has no transactions: set TransactionalId in its options.");

    /// <summary>Consumes, transforms and produces exactly once: each batch's output and offsets are one transaction. Retries transient
    /// errors and continues after rebalances.</summary>
    /// <param name="consumer">A subscribed or assigned consumer with a group and <see cref="CommitMode.Manual"/>.</param>
    /// <param name="transform">Maps a record to any number of records. Called again if the transaction is aborted.</param>
    /// <param name="ct">Stops the loop, with <see cref="OperationCanceledException"/>.</param>
    /// <returns>A task that completes when the consumer reaches its end or is disposed.</returns>
    /// <exception cref="ProducerFencedException">A newer producer has taken over.</exception>
    /// <exception cref="RecordFormatException">A record cannot be read; those before it are done.</exception>
    /// <exception cref="BrokerException">A write failed permanently. The batch is aborted and the next call repeats it, as after an
    /// exception from <paramref name="transform"/>.</exception>
    public Task TransformAsync<TInKey, TInValue>(
        Consumer<TInKey, TInValue> consumer, Func<ConsumeResult<TInKey, TInValue>, IEnumerable<ProducerRecord<TKey, TValue>>> transform,
        CancellationToken ct = default) =>
        RunTransformAsync(
            consumer, (records, _) => Task.FromResult(records.SelectMany(record => Transform(consumer, record, transform))), null, ct);

    /// <param name="transform">Maps a batch, which may span partitions and is ordered within each.</param>
    /// <inheritdoc cref="TransformAsync{TInKey, TInValue}(Consumer{TInKey, TInValue}, Func{ConsumeResult{TInKey, TInValue},
    ///     IEnumerable{ProducerRecord{TKey, TValue}}}, CancellationToken)" path="/*[not(@name='transform')]"/>
    public Task TransformAsync<TInKey, TInValue>(
        Consumer<TInKey, TInValue> consumer,
        Func<IReadOnlyList<ConsumeResult<TInKey, TInValue>>, CancellationToken, Task<IEnumerable<ProducerRecord<TKey, TValue>>>> transform,
        CancellationToken ct = default) =>
        RunTransformAsync(consumer, transform, records => consumer.ObserveBatch(records), ct);

    /// <summary>Flushes for up to close-timeout, fails the remaining records with <see cref="ClientClosedException"/>, and aborts any open
    /// transaction.</summary>
    public async ValueTask DisposeAsync() => await _sender.Shared.CloseAsync().ConfigureAwait(false);

    private static IEnumerable<ProducerRecord<TKey, TValue>> Transform<TInKey, TInValue>(
        Consumer<TInKey, TInValue> consumer, ConsumeResult<TInKey, TInValue> record,
        Func<ConsumeResult<TInKey, TInValue>, IEnumerable<ProducerRecord<TKey, TValue>>> transform) =>
        consumer.Observe(record) is { } observation ? Observed(observation, record, transform) : OutputOf(record, transform);

    /// <summary>The caller sends each record before it asks for the next, so the sends become children of the input's span.</summary>
    private static IEnumerable<ProducerRecord<TKey, TValue>> Observed<TInKey, TInValue>(
        ProcessObservation observation, ConsumeResult<TInKey, TInValue> record,
        Func<ConsumeResult<TInKey, TInValue>, IEnumerable<ProducerRecord<TKey, TValue>>> transform)
    {
        try
        {
            foreach (var output in OutputOf(record, transform))
            {
                yield return output;
            }
        }
        finally
        {
            observation.End(null);
        }
    }

    private static IEnumerable<ProducerRecord<TKey, TValue>> OutputOf<TInKey, TInValue>(
        ConsumeResult<TInKey, TInValue> record,
        Func<ConsumeResult<TInKey, TInValue>, IEnumerable<ProducerRecord<TKey, TValue>>> transform) =>
        transform(record) ?? throw new InvalidOperationException(
            $"The function has returned null for {record.TopicPartition} at offset {record.Offset}. For no records, it returns [].");

    private async Task RunTransformAsync<TInKey, TInValue>(
        Consumer<TInKey, TInValue> consumer,
        Func<IReadOnlyList<ConsumeResult<TInKey, TInValue>>, CancellationToken, Task<IEnumerable<ProducerRecord<TKey, TValue>>>> transform,
        Func<IReadOnlyList<ConsumeResult<TInKey, TInValue>>, ProcessObservation?>? observe,
        CancellationToken ct)
    {
        ArgumentNullException.ThrowIfNull(consumer);
        ArgumentNullException.ThrowIfNull(transform);
        await using var batches = consumer.EnumerateBatches(ct);
        await new TransformLoop<TInKey, TInValue, TKey, TValue>(_sender.Shared, batches, this, transform, observe, ct)
            .RunAsync().ConfigureAwait(false);
    }
}
