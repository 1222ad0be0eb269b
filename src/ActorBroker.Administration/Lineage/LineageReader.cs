using System.Collections.Concurrent;
using ActorBroker.Client;
using ActorBroker.Messages;
using static ActorBroker.Kafka.Messages.DescribeClusterResponse;

namespace ActorBroker.Administration.Lineage;

/// <summary>Gathers the facts of the lineage map from all nodes. What cannot be read becomes a warning.</summary>
/// <remarks>For one reading.</remarks>
/// <param name="client">Started only if there are connectors or topologies.</param>
internal sealed class LineageReader(BrokerAdmin admin, Func<Task<BrokerClient>> client, SchemaPages schemas, CancellationToken ct)
{
    private const int RequestsAtOnce = 16;

    private readonly ConcurrentDictionary<string, bool> _warnings = new();

    public BrokerAdmin Admin => admin;

    /// <summary>The timeout per node, 5 s by default, so that one node that does not respond does not hold up the map.</summary>
    public TimeSpan Timeout { get; } = TimeSpan.FromSeconds(Math.Max(1, admin.Options.RequestTimeout.TotalSeconds / 6));

    public Task<BrokerClient> ClientAsync() => client();

    public async Task<LineageFacts> ReadAsync()
    {
        var topics = await admin.ListTopicsAsync(withInternal: true, ct: ct);
        var cluster = await admin.DescribeClusterAsync(ct: ct);
        var nodes = await Task.WhenAll(cluster.Nodes.Select(ReadNodeAsync));
        var facts = new LineageFacts(
            topics.Select(topic => topic.Name).ToHashSet(),
            nodes.Where(node => node.Clients is not null).ToDictionary(node => node.Id, node => node.Clients!));
        var groups = new GroupReader(this, topics, nodes).ReadAsync();
        var connectors = new ConnectorReader(this, topics).ReadAsync();
        var versions = ReadVersionsAsync(facts);
        await Task.WhenAll(groups, connectors, versions);
        return facts with
        {
            Groups = await groups,
            Connectors = await connectors,
            Versions = await versions,
            Warnings = [.. _warnings.Keys.Order(StringComparer.Ordinal)],
        };
    }

    public void Warn(string warning) => _warnings[warning] = true;

    /// <summary>Reads something within a time limit. A denied permission is no warning, because the map says once that ACLs limit
    /// it.</summary>
    /// <param name="warning">What the map lacks if the reading fails.</param>
    /// <returns>Null if it has failed.</returns>
    public async Task<T?> TryAsync<T>(Func<CancellationToken, Task<T>> read, string warning)
        where T : class? => (await TryEachAsync([0], (_, end) => read(end), warning))[0];

    /// <summary>As <see cref="TryAsync"/> for many items, a few at a time. After two rounds with a timeout, the rest is
    /// given up.</summary>
    public async Task<List<T?>> TryEachAsync<TItem, T>(
        IEnumerable<TItem> items, Func<TItem, CancellationToken, Task<T>> read, string warning)
        where T : class?
    {
        var (results, lateRounds) = (new List<T?>(), 0);
        foreach (var round in items.Chunk(RequestsAtOnce))
        {
            using var limit = new CancellationTokenSource(Timeout, admin.Options.Clock);
            using var end = CancellationTokenSource.CreateLinkedTokenSource(ct, limit.Token);
            results.AddRange(lateRounds > 1 ? new T?[round.Length] : await Task.WhenAll(round.Select(item => OneAsync(item, end.Token))));
            lateRounds += limit.IsCancellationRequested ? 1 : 0;
        }

        if (lateRounds > 1) Warn(warning);
        return results;

        async Task<T?> OneAsync(TItem item, CancellationToken end)
        {
            try
            {
                return await read(item, end);
            }
            catch (Exception failure) when (failure is BrokerException or OperationCanceledException && !ct.IsCancellationRequested)
            {
                if (failure is not BrokerException { Error: SessionError.NotAllowed }) Warn(warning);
                return null;
            }
        }
    }

    private async Task<NodeFacts> ReadNodeAsync(NodeDescription node)
    {
        const string Missing = "its producers and consumers are missing, and rates may be too low";
        if (node.IsFenced)
        {
            Warn($"Node {node.Id} is offline: {Missing}.");
            return new(node.Id, IsOnline: false, IsResponsive: false);
        }

        try
        {
            var clients = await admin.DescribeClientsAsync(node.Id, Timeout, ct)!.IfSupportedAsync<ClientsData>();
            if (clients is null) Warn($"Node {node.Id} does not report its clients: {Missing}.");
            var metrics = clients is { HasAllNames: false } ? null : await admin.DescribeMetricsAsync(node.Id, Timeout, ct).OrNullAsync();
            return new(node.Id, IsOnline: true, IsResponsive: true, clients, metrics);
        }
        catch (BrokerException failure)
        {
            Warn($"Node {node.Id} does not respond: {Missing}. {failure.Message}");
            return new(node.Id, IsOnline: true, IsResponsive: false);
        }
    }

    private async Task<IReadOnlyList<RegisteredVersion>> ReadVersionsAsync(LineageFacts facts)
    {
        var hasIds = facts.Reports.Values.SelectMany(report => report.Entries).SelectMany(entry => entry.Schemas)
            .Any(schema => !schema.IsKey && ClientNames.NamesSchema(schema));
        if (!hasIds && !facts.Topics.Contains(InternalNames.Schemas)) return [];
        using var limit = new CancellationTokenSource(2 * Timeout, admin.Options.Clock);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(ct, limit.Token);
        try
        {
            return await SchemaVersions.ReadAsync(schemas, end.Token);
        }
        catch (Exception failure) when (failure is AdministrationException or OperationCanceledException && !ct.IsCancellationRequested)
        {
            var why = failure is AdministrationException ? failure.Message.TrimEnd('.') : "the schema registry does not respond";
            if (hasIds) Warn($"Schemas are shown by ID instead of version: {why}.");
            return [];
        }
    }
}

/// <param name="Clients">Null if the node has not reported them.</param>
/// <param name="Metrics">Null if the node has not reported them, or the caller may not describe the cluster.</param>
internal sealed record NodeFacts(NodeId Id, bool IsOnline, bool IsResponsive, ClientsData? Clients = null, NodeMetrics? Metrics = null);
