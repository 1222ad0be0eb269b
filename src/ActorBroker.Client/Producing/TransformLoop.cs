using ActorBroker.Client.Consuming;

namespace ActorBroker.Client.Producing;

/// <summary>The consume-transform-produce loop. Each batch's output and offsets are one transaction.</summary>
/// <param name="shared">The producer's state.</param>
internal sealed class TransformLoop<TInKey, TInValue, TKey, TValue>(
    ProducerShared shared,
    BatchEnumerator<TInKey, TInValue> batches,
    Producer<TKey, TValue> producer,
    Func<IReadOnlyList<ConsumeResult<TInKey, TInValue>>, CancellationToken, Task<IEnumerable<ProducerRecord<TKey, TValue>>>> transform,
    CancellationToken ct)
{
    /// <summary>A batch aims at this fraction of the transaction timeout, so that a slowdown still ends in time.</summary>
    private const int PartOfTimeout = 10;

    public async Task RunAsync()
    {
        batches.RecordsMax = 1;    // start small, because the time per record is unknown
        if (shared.Transactions is { } transactions)
        {
            // First, because OffsetFetch may wait for an earlier producer's open transaction.
            await transactions.TakeOverAsync(ct).ConfigureAwait(false);
        }

        for (var pause = TimeSpan.Zero; await batches.MoveNextAsync().ConfigureAwait(false);)
        {
            if (batches.Current.Count == 0)
            {
                batches.Finish();
                continue;
            }

            var sends = new List<Task>();
            var began = shared.Cluster.Clock.GetTimestamp();
            try
            {
                await RunTransactionAsync(sends).ConfigureAwait(false);
                pause = TimeSpan.Zero;
                AdaptBatchSize(shared.Cluster.Clock.GetElapsedTime(began));
            }
            catch (BrokerException retriable)
                when (retriable.IsRetriable && retriable is not BrokerUnavailableException { WasNeverAvailable: true })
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

    /// <summary>Adapts the batch size, so that a transaction finishes well before its timeout.</summary>
    private void AdaptBatchSize(TimeSpan took)
    {
        var best = shared.Settings.TransactionTimeout / PartOfTimeout;
        var count = batches.Current.Count;
        batches.RecordsMax = took > best ? Math.Max(1, count / 2)
            : took < best / 4 && count == batches.RecordsMax && count < int.MaxValue / 2 ? count * 2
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
        catch (Exception doubt) when (doubt is not TransactionException)
        {
            batches.SeekToCommitted();
            throw;
        }

        batches.Finish();
    }
}
