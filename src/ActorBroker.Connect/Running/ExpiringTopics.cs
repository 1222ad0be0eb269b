namespace ActorBroker.Connect.Running;

/// <summary>Finds a database source's topics that still have the cluster's default retention, as release 1.5.0 left them. It ends their
/// expiry, and has the tables read again whose rows are no longer all there.</summary>
internal sealed class ExpiringTopics(SourceConnector source, ConnectorTransactions transactions)
{
    /// <param name="topics">Each table with each topic that its rows were routed to.</param>
    public async Task ConvertAsync(IEnumerable<(string Table, string Topic)> topics, CancellationToken ct)
    {
        var retention = transactions.Retention;
        HashSet<string> scheduled = [];
        foreach (var tables in topics.ToLookup(each => each.Topic, each => each.Table))
        {
            if (!await retention.HasDefaultAsync(tables.Key, ct)) continue;

            // The snapshot is stored first, because a run that finds the topic converted would not look again.
            await ScheduleAsync(tables);
            await retention.StopExpiryAsync(tables.Key, ct);
            await ScheduleAsync(tables);    // retention may have run in between
        }

        async Task ScheduleAsync(IGrouping<string, string> tables)
        {
            var hasLostRecords = await retention.HasLostRecordsAsync(tables.Key, ct);
            var state = new StateEditor(transactions.State.Texts.ToDictionary());
            foreach (var table in tables.Except(scheduled).ToList())
            {
                if (!hasLostRecords && !await source.MayHaveOmittedValuesAsync(state, table, ct)) continue;
                source.ScheduleSnapshot(state, table);
                scheduled.Add(table);
            }

            await transactions.StoreAsync([], [], state.ChangesSince(transactions.State), ct);
        }
    }
}
