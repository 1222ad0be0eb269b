using ActorBroker.Client.Consuming;
using ActorBroker.Client.Telemetry;

namespace ActorBroker.Client.Producing;

/// <summary>The consume-transform-produce loop. Each batch's output and offsets are one transaction.</summary>
/// <param name="shared">The producer's state.</param>
/// <param name="observe">Begins a batch's span; null if <paramref name="transform"/> observes each record.</param>
internal sealed class TransformLoop<TInKey, TInValue, TKey, TValue>(
    ProducerShared shared,
    BatchEnumerator<TInKey, TInValue> batches,
    Producer<TKey, TValue> producer,
    Func<IReadOnlyList<ConsumeResult<TInKey, TInValue>>, CancellationToken, Task<IEnumerable<ProducerRecord<TKey, TValue>>>> transform,
    Func<IReadOnlyList<ConsumeResult<TInKey, TInValue>>, ProcessObservation?>? observe,
    CancellationToken ct)
{
    /// <summary>Batches are sized to take the transaction timeout divided by this, so that an unusually slow batch still commits in
    /// time.</summary>
    private const int TimeoutDivisor = 10;

    public async Task RunAsync()
    {
        batches.RecordsMax = 1;    // start small, because the time per record is unknown
        await TakeOverAsync().ConfigureAwait(false);
        for (var pause = TimeSpan.Zero; await batches.MoveNextAsync().ConfigureAwait(false);)
        {
            if (batches.Current.Count == 0)
            {
                batches.Finish();
                continue;
            }

            var sends = new List<Task>();
            var startedAt = shared.Cluster.Clock.GetTimestamp();
            try
            {
                await (observe?.Invoke(batches.Current) is { } observation
                    ? observation.RunAsync((all, _) => RunTransactionAsync(all), sends, ct)
                    : RunTransactionAsync(sends)).ConfigureAwait(false);
                pause = TimeSpan.Zero;
                AdaptBatchSize(shared.Cluster.Clock.GetElapsedTime(startedAt));
            }
            catch (BrokerException failure) when (IsTransient(failure))
            {
                // The batch is redelivered, here or to its partition's new owner.
                pause = shared.Cluster.Settings.MetadataBackoff.After(pause);
                await Task.Delay(pause, shared.Cluster.Clock, ct).ConfigureAwait(false);
            }
            finally
            {
                // Every send has completed, and the transaction has already reported any failure.
                await Task.WhenAll(sends).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    private static bool IsTransient(BrokerException failure) =>
        failure is { IsRetriable: true } and not BrokerUnavailableException { WasNeverAvailable: true };

    /// <summary>Fences earlier producers before consuming, because OffsetFetch may wait for a transaction that they left open.</summary>
    private async Task TakeOverAsync()
    {
        while (shared.Transactions is { } transactions)
        {
            try
            {
                await transactions.TakeOverAsync(ct).ConfigureAwait(false);
                return;
            }
            catch (BrokerException failure) when (IsTransient(failure))
            {
                await Task.Delay(shared.Cluster.Settings.MetadataBackoff.Max, shared.Cluster.Clock, ct).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Adapts the batch size, so that a transaction finishes well before its timeout.</summary>
    private void AdaptBatchSize(TimeSpan took)
    {
        var targetDuration = shared.Settings.TransactionTimeout / TimeoutDivisor;
        var count = batches.Current.Count;
        batches.RecordsMax = took > targetDuration ? Math.Max(1, count / 2)
            : took < targetDuration / 4 && count == batches.RecordsMax && count < int.MaxValue / 2 ? count * 2
            : batches.RecordsMax;
    }

    private async Task RunTransactionAsync(List<Task> sends)
    {
        await using var transaction = await producer.BeginTransactionAsync(ct).ConfigureAwait(false);
        var made = await transform(batches.Current, ct).ConfigureAwait(false)
            ?? throw new InvalidOperationException("The function has returned null. For no records, it returns [].");
        foreach (var record in made)
        {
            sends.Add(producer.SendAsync(record, ct));
        }

        await transaction.SendOffsetsAsync(batches.Progress, ct).ConfigureAwait(false);
        try
        {
            await transaction.CommitAsync(ct).ConfigureAwait(false);
        }
        catch (Exception uncertainOutcome) when (uncertainOutcome is not TransactionException)
        {
            batches.SeekToCommitted();
            throw;
        }

        batches.Finish();
    }
}
