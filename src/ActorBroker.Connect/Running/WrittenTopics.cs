using ActorBroker.Client;
using ActorBroker.Client.Connectors;

namespace ActorBroker.Connect.Running;

/// <summary>Remembers the topics in which a database source has put rows. The topics outlast a reset of its offsets, and the connector
/// itself, so these entries do too.</summary>
internal sealed class WrittenTopics(BrokerClient client, ConnectorCatalog catalog, string connector)
{
    /// <summary>By a table's topic before routing, whether it has rows from before the other offsets.</summary>
    public static readonly StateFamily<bool> Inherited = new("inherited ", StateFormat.Flag);

    /// <summary>By topic, whether it had records at the first start, although no connector is known to have written them.</summary>
    public static readonly StateFamily<bool> Prefilled = new("prefilled ", StateFormat.Flag);

    public static readonly StateFamily<(string Connector, string Topic, string Target), bool> All = new(
        "written ",
        KeyFormat.Of<(string Connector, string Topic, string Target)>(
            text => text.Split(' ') is [var connector, var topic, var target] ? (connector, topic, target) : null,
            key => $"{key.Connector} {key.Topic} {key.Target}"),
        StateFormat.Flag,
        StateLifetime.UntilDeletion);

    private readonly CompactedTopic _store = SourceResources.TopicOf(client, catalog);
    private readonly HashSet<(string Topic, string Target)> _known = [];
    private readonly StateChanges _unstored = [];

    public string Connector => connector;

    /// <summary>A truncate event would also remove the rows that other connectors have put into the same topic.</summary>
    /// <returns>Null if there are none; otherwise the description of the loss.</returns>
    public string? ProblemWithTruncating(StateView all, string topic, string target)
    {
        var others = all.KeysOf(All).Where(each => each.Target == target && each.Connector != connector).ToList();
        if (others is []) return null;
        return $"topic {target} has rows from before a reset, and was not truncated because connector {others[0].Connector} has written "
            + $"it too: {KnownLosses.SnapshotCommand(connector, TableOf(connector, topic))} truncates it and reads the table again. "
            + $"Then run {KnownLosses.SnapshotCommands(others.ConvertAll(each => (each.Connector, TableOf(each.Connector, each.Topic))))}";

        static string TableOf(string writer, string topic) => topic[(writer.Length + 1)..];
    }

    /// <summary>Finds the topics with records that are named like those of this connector's tables, and that have no entry.</summary>
    public async Task<List<string>> FindPrefilledAsync(StateView all, CancellationToken ct)
    {
        var recorded = all.KeysOf(All).Select(each => each.Target).Append($"{connector}.transaction").ToHashSet();
        List<string> found = [];
        foreach (var topic in await client.Admin.ListTopicsAsync(ct: ct))
        {
            var isCandidate = topic.Name.StartsWith($"{connector}.", StringComparison.Ordinal) && !recorded.Contains(topic.Name);
            if (isCandidate && await client.Admin.HasHadRecordsAsync(topic.Name, ct)) found.Add(topic.Name);
        }

        return found;
    }

    /// <summary>Reads the entries. The next <see cref="StoreAsync"/> forgets those of deleted topics.</summary>
    /// <param name="all">From <see cref="SourceResources.ReadAllAsync"/>.</param>
    /// <param name="inOffsets">What the offsets name, for a connector of a release before 1.4, which has no entries.</param>
    public async Task<List<(string Topic, string Target, bool Exists)>> LoadAsync(
        StateView all, IEnumerable<(string Topic, string Target)> inOffsets, CancellationToken ct)
    {
        var existing = (await client.Admin.ListTopicsAsync(ct: ct)).Select(topic => topic.Name).ToHashSet();
        List<(string, string, bool)> entries = [];
        foreach (var (_, topic, target) in all.KeysOf(All).Where(each => each.Connector == connector))
        {
            entries.Add((topic, target, existing.Contains(target)));
            if (existing.Contains(target)) _known.Add((topic, target));
            else _unstored[All[(connector, topic, target)]] = false;
        }

        foreach (var (topic, target) in inOffsets.Where(each => entries.Count == 0 && existing.Contains(each.Target))) Add(topic, target);
        return entries;
    }

    /// <param name="topic">Before routing.</param>
    public void Add(string topic, string target)
    {
        if (_known.Add((topic, target))) _unstored[All[(connector, topic, target)]] = true;
    }

    /// <summary>Call it before the rows are committed.</summary>
    public async Task StoreAsync(CancellationToken ct)
    {
        await _store.WriteAllAsync(_unstored, "", ct);
        _unstored.Clear();
    }
}
