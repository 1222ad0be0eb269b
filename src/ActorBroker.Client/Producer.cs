using ActorBroker.Client.Producing;

namespace ActorBroker.Client;

/// <summary>Writes records to topics. Safe from any thread; one is enough for many topics and callers.</summary>
/// <remarks>Records of one partition are written in the order of the calls. What is acknowledged was written once; see README, "Producer".</remarks>
public sealed class Producer<TKey, TValue> : IAsyncDisposable
{
    private readonly RecordSender<TKey, TValue> _sender;

    /// <summary>As <see cref="BrokerClient.CreateProducer"/>, for containers that make it.</summary>
    public Producer(BrokerClient client, ProducerOptions<TKey, TValue>? options = null)
    {
        ArgumentNullException.ThrowIfNull(client);
        _sender = ProducerStart.Start(client, options ?? new ProducerOptions<TKey, TValue>());
    }

    /// <summary>For those who want to hear of outcomes without a task for each record.</summary>
    internal RecordSender<TKey, TValue> Sender => _sender;

    /// <summary>Completed when the broker has acknowledged the record. Waits, without holding a thread, while the producer's buffer is full.</summary>
    /// <param name="ct">Ends the wait for room; a record that is in the buffer is sent all the same, and its outcome told.</param>
    /// <exception cref="ProduceException">The record was not written, or perhaps not; with the broker's reason.</exception>
    /// <exception cref="BrokerTimeoutException">There was no room within max-block.</exception>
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

    /// <summary>As <see cref="SendAsync"/>, for hundreds of thousands of records a second, where a task for each would cost more than the record.</summary>
    /// <param name="outcome">Is told what became of it. The same one can be told of many records.</param>
    /// <param name="ct">Ends the wait for room.</param>
    public void Send(in ProducerRecord<TKey, TValue> record, ISendOutcome outcome, CancellationToken ct = default)
    {
        ArgumentNullException.ThrowIfNull(outcome);
        _sender.Send(record, _sender.Shared.Transactions is { } transactions ? new NotedOutcome(transactions, outcome) : outcome, ct);
    }

    /// <summary>Sends at once what waits for more, and completes when every record of earlier calls has its outcome, good or bad.</summary>
    /// <param name="ct">Ends the wait.</param>
    public Task FlushAsync(CancellationToken ct = default) => _sender.Shared.FlushAsync(ct);

    /// <summary>Begins a transaction: the records that are sent from now on, and the positions that <see cref="ProducerTransaction.SendOffsetsAsync{TKey, TValue}(Consumer{TKey, TValue}, CancellationToken)"/>
    /// adds, count together when it is committed, or not at all. The first one shuts out earlier producers with the same <see cref="ProducerOptions{TKey, TValue}.TransactionalId"/>.</summary>
    /// <exception cref="InvalidOperationException">The producer has no TransactionalId, or its last transaction is still open.</exception>
    /// <exception cref="ProducerFencedException">A newer producer has taken over.</exception>
    /// <exception cref="BrokerException">The broker has refused, or could not be asked within delivery-timeout.</exception>
    public Task<ProducerTransaction> BeginTransactionAsync(CancellationToken ct = default) => _sender.Shared.Transactions?.BeginAsync(ct)
        ?? throw new InvalidOperationException("This producer has no transactions: set TransactionalId in its options.");

    /// <summary>Reads, transforms and writes, exactly once: what is made of a record counts together with the position behind it, or not at all. Records that wait go
    /// together in one transaction. What fails and may pass is tried again; after a rebalance it goes on with the partitions that the consumer has then.</summary>
    /// <param name="consumer">Of a group, subscribed or assigned, with <see cref="CommitMode.Manual"/>; with <see cref="IsolationLevel.ReadCommitted"/> where others write in transactions.</param>
    /// <param name="transform">Makes none, one or many records of one. Called again for a record whose transaction was aborted.</param>
    /// <param name="ct">Ends it, with <see cref="OperationCanceledException"/>.</param>
    /// <returns>When the consumer is at its end, or disposed of.</returns>
    /// <exception cref="ProducerFencedException">A newer producer has taken over.</exception>
    /// <exception cref="RecordFormatException">A record cannot be read; those before it are done.</exception>
    /// <exception cref="BrokerException">The records cannot be written, now or ever. Nothing of their batch counts; a new call begins with it. The same goes for what <paramref name="transform"/> throws.</exception>
    public Task TransformAsync<TInKey, TInValue>(
        Consumer<TInKey, TInValue> consumer, Func<ConsumeResult<TInKey, TInValue>, IEnumerable<ProducerRecord<TKey, TValue>>> transform, CancellationToken ct = default) =>
        TransformAsync(consumer, (records, _) => Task.FromResult(records.SelectMany(record => transform(record)
            ?? throw new InvalidOperationException($"The function has returned null for {record.TopicPartition} at offset {record.Offset}. For no records, it returns []."))), ct);

    /// <param name="transform">Makes records of a batch: what waits, of one partition or several, in each partition's order.</param>
    /// <inheritdoc cref="TransformAsync{TInKey, TInValue}(Consumer{TInKey, TInValue}, Func{ConsumeResult{TInKey, TInValue}, IEnumerable{ProducerRecord{TKey, TValue}}}, CancellationToken)"/>
    public async Task TransformAsync<TInKey, TInValue>(
        Consumer<TInKey, TInValue> consumer,
        Func<IReadOnlyList<ConsumeResult<TInKey, TInValue>>, CancellationToken, Task<IEnumerable<ProducerRecord<TKey, TValue>>>> transform,
        CancellationToken ct = default)
    {
        ArgumentNullException.ThrowIfNull(consumer);
        ArgumentNullException.ThrowIfNull(transform);
        await using var batches = consumer.EnumerateBatches(ct);
        await new TransformLoop<TInKey, TInValue, TKey, TValue>(_sender.Shared, batches, this, transform, ct).RunAsync().ConfigureAwait(false);
    }

    /// <summary>Takes no more records, waits for the outcome of those it has, at most for close-timeout, and fails the rest with
    /// <see cref="ClientClosedException"/>. An open transaction is aborted.</summary>
    public async ValueTask DisposeAsync() => await _sender.Shared.CloseAsync().ConfigureAwait(false);
}
