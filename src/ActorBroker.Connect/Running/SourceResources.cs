using System.Collections.Immutable;
using ActorBroker.Client;
using ActorBroker.Client.Connectors;

namespace ActorBroker.Connect.Running;

/// <summary>Stores what a source created in another system. Unlike its offsets, this entry survives a reset.</summary>
internal sealed class SourceResources(BrokerClient client, ConnectorCatalog catalog, ConnectorDescription connector)
{
    /// <summary>The name under which the source finds the entry among its offsets.</summary>
    public const string Name = "resources";

    /// <summary>Begins the names of offsets that are copied here, and with which the source begins after a reset.</summary>
    public const string LastingPrefix = "lasting ";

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

    public Dictionary<string, string> LastingIn(Dictionary<string, string> all) => all
        .Where(each => each.Key.StartsWith($"{_key} {LastingPrefix}", StringComparison.Ordinal))
        .ToDictionary(each => each.Key[(_key.Length + 1)..], each => each.Value);

    /// <summary>Call it before the offsets are committed. It stays out of their transaction, as all connectors read this topic.</summary>
    public async Task CopyLastingAsync(IEnumerable<KeyValuePair<string, string?>> offsets, CancellationToken ct)
    {
        var lasting = offsets.Where(each => each.Key.StartsWith(LastingPrefix, StringComparison.Ordinal)).ToList();
        if (lasting.Count == 0) return;
        await _topic.EnsureAsync(ct);
        await using var producer = client.CreateProducer<string, string>(new() { IsTraced = false });
        await Task.WhenAll(lasting.Select(each => producer.SendAsync(new(_topic.Name, $"{_key} {each.Key}", each.Value), ct)))
            .WaitAsync(ct);
    }

    public async Task DeleteLastingAsync(CancellationToken ct) =>
        await CopyLastingAsync(LastingIn(await ReadAllAsync(ct)).Keys.ToDictionary(name => name, _ => (string?)null), ct);
}
