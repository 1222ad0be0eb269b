using ActorBroker.Client;
using ActorBroker.Client.Connectors;

namespace ActorBroker.Connect.Running;

/// <summary>Remembers the topics in which a database source has put rows. The topics outlast a reset of its offsets, and the connector
/// itself, so these entries do too.</summary>
internal sealed class WrittenTopics(BrokerClient client, ConnectorCatalog catalog, string connector)
{
    /// <summary>By a table's topic before routing, whether it has rows from before the other offsets.</summary>
    public static readonly StateFamily<bool> Inherited = new("inherited ", StateFormat.Flag);

    private const string KeyWord = "written";

    private readonly CompactedTopic _store = SourceResources.TopicOf(client, catalog);
    private readonly HashSet<(string Topic, string Target)> _known = [];
    private readonly List<ProducerRecord<string, string>> _unstored = [];

    public string Connector => connector;

    /// <summary>Reads the entries of all connectors.</summary>
    public static async Task<IEnumerable<(string Connector, string Topic, string Target)>> ReadAllAsync(
        BrokerClient client, ConnectorCatalog catalog, CancellationToken ct) =>
        Parse((await SourceResources.TopicOf(client, catalog).ReadAsync(waitsForTransactions: true, ct)).Keys);

    /// <summary>Reads the entries. The next <see cref="StoreAsync"/> forgets those of deleted topics.</summary>
    /// <param name="keys">Those of <see cref="SourceResources.ReadAllAsync"/>.</param>
    /// <param name="inOffsets">What the offsets name, for a connector of a release before 1.4, which has no entries.</param>
    public async Task<List<(string Topic, string Target, bool Exists)>> LoadAsync(
        IEnumerable<string> keys, IEnumerable<(string Topic, string Target)> inOffsets, CancellationToken ct)
    {
        var existing = (await client.Admin.ListTopicsAsync(ct: ct)).Select(topic => topic.Name).ToHashSet();
        List<(string, string, bool)> entries = [];
        foreach (var (_, topic, target) in Parse(keys).Where(each => each.Connector == connector))
        {
            entries.Add((topic, target, existing.Contains(target)));
            if (existing.Contains(target)) _known.Add((topic, target));
            else _unstored.Add(new(_store.Name, KeyOf(topic, target), null));
        }

        foreach (var (topic, target) in inOffsets.Where(each => entries.Count == 0 && existing.Contains(each.Target))) Add(topic, target);
        return entries;
    }

    /// <param name="topic">Before routing.</param>
    public void Add(string topic, string target)
    {
        if (_known.Add((topic, target))) _unstored.Add(new(_store.Name, KeyOf(topic, target), "true"));
    }

    /// <summary>Call it before the rows are committed. It stays out of their transaction, because all connectors read this topic.</summary>
    public async Task StoreAsync(CancellationToken ct)
    {
        if (_unstored.Count == 0) return;
        await _store.EnsureAsync(ct);
        await using var producer = client.CreateProducer<string, string>(new() { IsTraced = false });
        await Task.WhenAll(_unstored.Select(record => producer.SendAsync(record, ct))).WaitAsync(ct);
        _unstored.Clear();
    }

    private static IEnumerable<(string Connector, string Topic, string Target)> Parse(IEnumerable<string> keys) =>
        keys.Select(key => key.Split(' ')).Where(words => words is [KeyWord, _, _, _]).Select(words => (words[1], words[2], words[3]));

    private string KeyOf(string topic, string target) => $"{KeyWord} {connector} {topic} {target}";
}
