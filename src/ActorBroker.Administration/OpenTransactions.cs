using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Administration;

/// <summary>Transactions that are open in partitions.</summary>
/// <param name="Count">The number of open transactions.</param>
/// <param name="Hanging">Those for which no coordinator has an ongoing transaction that includes the partition.</param>
internal sealed record OpenTransactions(int Count, IReadOnlyList<ActiveProducer> Hanging)
{
    public static async Task<OpenTransactions> ReadAsync(BrokerAdmin admin, TopicPartition[] partitions, CancellationToken ct)
    {
        var open = await OpenAsync();
        if (open.Length == 0) return new OpenTransactions(0, []);
        var coordinated = new HashSet<(long, TopicPartition)>();
        foreach (var transaction in await admin.ListTransactionsAsync(ct: ct))
        {
            if (open.All(producer => producer.ProducerId != transaction.ProducerId)) continue;
            var described = await admin.DescribeTransactionAsync(transaction.TransactionalId, ct: ct);
            foreach (var partition in described?.Partitions ?? []) coordinated.Add((transaction.ProducerId, partition));
        }

        // A transaction that ended between the requests is also unknown to its coordinator, so check again.
        ActiveProducer[] suspects = [.. open.Where(producer => !coordinated.Contains((producer.ProducerId, producer.Partition)))];
        var still = suspects.Length == 0 ? [] : (await OpenAsync()).Select(IdentityOf).ToHashSet();
        return new OpenTransactions(open.Length, [.. suspects.Where(producer => still.Contains(IdentityOf(producer)))]);

        async Task<ActiveProducer[]> OpenAsync() =>
            [.. (await admin.ActiveProducersAsync(partitions, ct: ct)).Where(producer => producer.TransactionStart != Offset.None)];
    }

    private static (TopicPartition, long, Offset) IdentityOf(ActiveProducer producer) =>
        (producer.Partition, producer.ProducerId, producer.TransactionStart);
}
