using ActorBroker.Client.Consuming;
using ActorBroker.Client.Producing;
using ActorBroker.Client.Wire;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Client;

/// <summary>An open transaction of a <see cref="Producer{TKey, TValue}"/>. Disposing it without a commit aborts it.</summary>
/// <remarks>Await each call before the next one. Records may be sent from any thread, before <see cref="CommitAsync"/> is called.</remarks>
public sealed class ProducerTransaction : IAsyncDisposable
{
    private readonly ProducerTransactions _owner;
    private volatile TransactionStage _stage;
    private volatile Exception? _failure;
    private volatile bool _hasReachedBroker;

    internal ProducerTransaction(ProducerTransactions owner) => _owner = owner;

    internal TransactionStage Stage
    {
        get => _stage;
        set => _stage = value;
    }

    /// <summary>Why it cannot be committed.</summary>
    internal Exception? Failure
    {
        get => _failure;
        set => _failure = value;
    }

    /// <summary>Whether a broker may know of the transaction, so that it needs an EndTxn request.</summary>
    internal bool HasReachedBroker
    {
        get => _hasReachedBroker;
        set => _hasReachedBroker = value;
    }

    internal bool WasEndSent { get; set; }

    /// <summary>Adds the offsets of all records that the consumer has delivered, including the current one, to the transaction.</summary>
    /// <param name="consumer">A consumer with a group and <see cref="CommitMode.Manual"/>.</param>
    /// <exception cref="InvalidOperationException">The consumer commits automatically, or the transaction is not open.</exception>
    /// <exception cref="TransactionException">The partitions were reassigned. Abort; their new owner receives the records.</exception>
    public Task SendOffsetsAsync<TKey, TValue>(Consumer<TKey, TValue> consumer, CancellationToken ct = default)
    {
        ArgumentNullException.ThrowIfNull(consumer);
        return _owner.CommitAsync(this, consumer.Progress(), ct);
    }

    /// <summary>Adds the given offsets of a consumer to the transaction.</summary>
    /// <param name="offsets">The next offsets to read, in partitions that the consumer owns.
    /// <see cref="ConsumerOptions{TKey, TValue}.OnRevoked"/> is the last chance to add those of revoked partitions.</param>
    /// <inheritdoc cref="SendOffsetsAsync{TKey, TValue}(Consumer{TKey, TValue}, CancellationToken)"/>
    public Task SendOffsetsAsync<TKey, TValue>(
        Consumer<TKey, TValue> consumer, IEnumerable<KeyValuePair<TopicPartition, Offset>> offsets, CancellationToken ct = default)
    {
        ArgumentNullException.ThrowIfNull(consumer);
        return _owner.CommitAsync(this, consumer.Progress(offsets), ct);
    }

    /// <summary>Adds offsets to the transaction, for a group whose partitions are assigned manually.</summary>
    /// <param name="offsets">The next offsets to read.</param>
    /// <exception cref="TransactionException">The group rejected the offsets.</exception>
    public Task SendOffsetsAsync(string groupId, IEnumerable<KeyValuePair<TopicPartition, Offset>> offsets, CancellationToken ct = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(groupId);
        var byName = offsets.Select(each => new GroupOffset(each.Key, each.Value, LeaderEpoch.None, ""));
        return _owner.CommitAsync(this, new GroupProgress(groupId, "", GroupIdentity.None, [.. byName]), ct);
    }

    internal Task SendOffsetsAsync(GroupProgress progress, CancellationToken ct) => _owner.CommitAsync(this, progress, ct);

    /// <summary>Flushes all records and commits, retrying for up to delivery-timeout.</summary>
    /// <exception cref="TransactionException">A record was not written, or the broker rejected the commit. Abort; a new transaction may
    /// succeed.</exception>
    /// <exception cref="ProducerFencedException">A newer producer has taken over, or the transaction timed out. This producer is
    /// unusable.</exception>
    /// <exception cref="BrokerTimeoutException">The outcome is unknown. Call it again; the next transaction cannot begin until the outcome
    /// is known.</exception>
    public Task CommitAsync(CancellationToken ct = default) => _owner.CommitAsync(this, ct);

    /// <summary>Aborts the transaction, and fails unacknowledged sends.</summary>
    /// <exception cref="InvalidOperationException">It is committed, or may be.</exception>
    /// <exception cref="BrokerTimeoutException">The broker was unreachable. It aborts the transaction itself after
    /// transaction-timeout.</exception>
    public Task AbortAsync(CancellationToken ct = default) => _owner.AbortAsync(this, ct);

    /// <summary>Aborts the transaction if it is open, ignoring errors. The next transaction waits until this one has ended.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_stage is not (TransactionStage.Open or TransactionStage.Closed))
        {
            return;
        }

        try
        {
            await AbortAsync().ConfigureAwait(false);
        }
        catch (BrokerException)
        {
            // Even if the abort fails, the transaction is never committed, so the error can be ignored.
        }
    }
}
