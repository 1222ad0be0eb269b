using System.Collections.Immutable;
using ActorBroker.Client;
using ActorBroker.Client.Connectors;

namespace ActorBroker.Connect.Running;

/// <summary>Stores what a source created in another system. Unlike its offsets, this entry survives a reset.</summary>
internal sealed class SourceResources(BrokerClient client, ConnectorCatalog catalog, ConnectorDescription connector)
{
    /// <summary>The name under which the source finds the entry among its offsets.</summary>
    public const string Name = "resources";

    private readonly CompactedTopic _topic = new(client, $"{catalog.GroupId}.{Name}");
    private readonly string _key = $"{connector.Kind} {connector.Name}";

    /// <summary>Reads the connector's offsets with this entry. Without either it has created nothing, so deleting it needs no
    /// settings.</summary>
    public async Task<ImmutableDictionary<string, string>> ReadWithOffsetsAsync(CancellationToken ct) =>
        await AddToAsync(await catalog.ReadPositionsAsync(connector, ct: ct), ct);

    public async Task<ImmutableDictionary<string, string>> AddToAsync(
        ImmutableDictionary<string, string> offsets, CancellationToken ct) =>
        AddTo(offsets, await ReadAllAsync(ct));

    /// <summary>Reads the entries of all connectors, among which are their <see cref="WrittenTopics"/>.</summary>
    public async Task<Dictionary<string, string>> ReadAllAsync(CancellationToken ct) =>
        (await _topic.ReadAsync(waitsForTransactions: true, ct)).ToDictionary(each => each.Key, each => each.Value.Value);

    public ImmutableDictionary<string, string> AddTo(ImmutableDictionary<string, string> offsets, Dictionary<string, string> all) =>
        all.TryGetValue(_key, out var entry) ? offsets.SetItem(Name, entry) : offsets;

    /// <param name="resources">Null deletes the entry.</param>
    public Task StoreAsync(string? resources, CancellationToken ct) => _topic.WriteAsync(_key, resources, ct);
}
