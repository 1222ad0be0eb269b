namespace ActorBroker.Connect.Running;

/// <summary>Compares a database source's offsets with its topics when a run begins, because either may be gone or older than the
/// other.</summary>
internal sealed class TopicReview(SourceConnector source, Transforms transforms, ConnectorTransactions transactions, WrittenTopics written)
{
    /// <summary>Each topic before routing, with each of its targets that has rows.</summary>
    public List<(string Topic, string Target)> Existing { get; } = [];

    /// <summary>Stores a loss for each table whose topic was deleted.</summary>
    /// <param name="entries">From <see cref="SourceResources.ReadAllAsync"/>.</param>
    /// <param name="targets">Those that the offsets name.</param>
    /// <returns>The offsets with which the source begins if its topics have rows from before a reset.</returns>
    public async Task<StateChanges> RunAsync(StateView entries, List<(string Topic, string Target)> targets, CancellationToken ct)
    {
        StateChanges offsets = [], losses = [];
        var isFirstStart = transactions.State.IsEmpty;
        foreach (var (topic, target, exists) in await written.LoadAsync(entries, targets, ct))
        {
            if (!transforms.CanRoute(topic, target)) continue;
            if (exists) Existing.Add((topic, target));
            else if (TableOf(topic) is { } table) losses[KnownLosses.Of(LossCause.Deleted, table)] = DeletionLossOf(table, target);
            if (!exists || !isFirstStart) continue;
            if (written.ProblemWithTruncating(entries, topic, target) is { } loss) offsets[KnownLosses.Of(LossCause.Reset, topic)] = loss;
            else offsets[WrittenTopics.Inherited[topic]] = true;
        }

        foreach (var topic in isFirstStart ? await written.FindPrefilledAsync(entries, ct) : [])
        {
            if (transforms.RoutePatternOf(topic) == topic) offsets[WrittenTopics.Prefilled[topic]] = true;
        }

        await transactions.StoreAsync([], [], losses, ct);
        await written.StoreAsync(ct);
        return offsets;
    }

    private string? TableOf(string topic) =>
        source.TablesIn(transactions.State).FirstOrDefault(table => RouteTemplate.TopicOf(written.Connector, table) == topic);

    private string DeletionLossOf(string table, string target) =>
        $"topic {target} was deleted, so it lacks rows: {KnownLosses.SnapshotCommand(written.Connector, table)} reads them again";
}
