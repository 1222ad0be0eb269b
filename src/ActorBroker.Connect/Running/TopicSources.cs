using ActorBroker.Client;

namespace ActorBroker.Connect.Running;

/// <summary>Finds the database tables that fill topics, so that a remedy can name them. It serves one run, and caches.</summary>
internal sealed class TopicSources(WorkerContext worker)
{
    private readonly Dictionary<string, List<(string Connector, string Table)>> _known = [];

    /// <returns>Empty for topics that no source of this worker group has written.</returns>
    public async Task<List<(string Connector, string Table)>> FindAsync(string[] topics, CancellationToken ct)
    {
        try
        {
            var key = string.Join(' ', topics);
            return _known.GetValueOrDefault(key) ?? (_known[key] = await ReadAsync(topics, ct));
        }
        catch (BrokerException)
        {
            return [];    // the loss must be reported even without the names
        }
    }

    private async Task<List<(string, string)>> ReadAsync(string[] topics, CancellationToken ct)
    {
        List<(string, string)> found = [];
        var written = (await SourceResources.TopicOf(worker.Client, worker.Catalog).ReadStateAsync(ct)).KeysOf(WrittenTopics.All);
        foreach (var source in written.Where(each => topics.Contains(each.Target)).GroupBy(each => each.Connector, each => each.Topic))
        {
            if (!(await worker.Catalog.ListAsync(ct: ct)).TryGetValue(source.Key, out var connector)) continue;

            // A topic's name does not give back its table's, but each table has a snapshot's position.
            var subjects = (await worker.Catalog.ReadStateAsync(connector, ct: ct)).KeysOf(SourceState.Snapshots);
            found.AddRange(subjects.IntersectBy(source, table => RouteTemplate.TopicOf(source.Key, table))
                .Order(StringComparer.Ordinal).Select(table => (source.Key, table)));
        }

        return found;
    }
}
