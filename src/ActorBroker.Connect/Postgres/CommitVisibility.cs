namespace ActorBroker.Connect.Postgres;

/// <summary>A commit reaches the stream before other sessions see it, long before with a synchronous standby. Until then, a query about
/// one of its changes would find the earlier rows and the earlier catalog.</summary>
internal sealed class CommitVisibility(Database database)
{
    public const string WaitSql = "SELECT pg_sleep(0.01) FROM pg_locks WHERE transactionid = $1 AND granted AND mode = 'ExclusiveLock'";
    private uint? _visible;

    /// <summary>Waits until queries see the transaction. It releases the lock on its own ID only after that.</summary>
    public async Task WaitAsync(uint transaction, CancellationToken ct)
    {
        while (_visible != transaction)
        {
            if (await database.QueryAsync(WaitSql, ct, $"{transaction}") is []) _visible = transaction;
        }
    }
}
