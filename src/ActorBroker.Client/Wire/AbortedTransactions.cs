using ActorBroker.Kafka.Messages;
using ActorBroker.Log;

namespace ActorBroker.Client.Wire;

/// <summary>Identifies the aborted batches of one fetch response, from its list of aborted transactions (KIP-98).</summary>
internal sealed class AbortedTransactions(IEnumerable<FetchResponse.AbortedTransaction> aborted)
{
    private readonly Queue<FetchResponse.AbortedTransaction> _ahead = new(aborted.OrderBy(transaction => transaction.FirstOffset));
    private readonly HashSet<long> _open = [];

    /// <summary>Whether the batch belongs to an aborted transaction. Call it for every batch, in order.</summary>
    public bool IsAborted(BatchView batch)
    {
        while (_ahead.TryPeek(out var next) && next.FirstOffset <= batch.LastOffset.Value)
        {
            _open.Add(next.ProducerId);
            _ahead.Dequeue();
        }

        if (batch.IsControl && _open.Contains(batch.ProducerId) && IsAbort(batch))
        {
            _open.Remove(batch.ProducerId);
        }

        return batch.IsTransactional && !batch.IsControl && _open.Contains(batch.ProducerId);
    }

    /// <summary>The marker's key is a version and a type, two bytes each; type 0 aborts.</summary>
    private static bool IsAbort(BatchView batch)
    {
        using var records = new RecordReader(batch);
        return records.MoveNext() && records.Current.Key.Span is [_, _, 0, 0, ..];
    }
}
