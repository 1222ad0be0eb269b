using ActorBroker.Client;
using ActorBroker.Client.Connectors;

namespace ActorBroker.Connect.Running;

/// <summary>Stores what a source created in another system. Unlike its offsets, this entry survives a reset.</summary>
internal sealed class SourceResources(BrokerClient client, ConnectorCatalog catalog, ConnectorDescription connector)
{
    /// <summary>The source finds the entry among its offsets.</summary>
    public static readonly StateEntry<string?> Entry = new("resources", StateFormat.Text, StateLifetime.UntilDeletion);

    /// <summary>The entries that are copied here, and with which the source begins after a reset.</summary>
    public static readonly StateFamily<string?> Lasting = new("lasting ", StateFormat.Text, StateLifetime.UntilDeletion);

    private readonly CompactedTopic _topic = TopicOf(client, catalog);
    private readonly string _key = $"{connector.Kind} {connector.Name}";

    /// <summary>The topic of all that outlasts the offsets of a group's connectors.</summary>
    public static CompactedTopic TopicOf(BrokerClient client, ConnectorCatalog catalog) => new(client, $"{catalog.GroupId}.resources");

    /// <summary>Reads the connector's offsets with this entry. Without either it has created nothing, so deleting it needs no
    /// settings.</summary>
    public async Task<StoredState> ReadWithOffsetsAsync(CancellationToken ct) =>
        await AddToAsync(await catalog.ReadStateAsync(connector, ct: ct), ct);

    public async Task<StoredState> AddToAsync(StoredState state, CancellationToken ct) => AddTo(state, await ReadAllAsync(ct));

    /// <summary>Reads the entries of all connectors, among which are their <see cref="WrittenTopics"/>.</summary>
    public Task<StoredState> ReadAllAsync(CancellationToken ct) => _topic.ReadStateAsync(ct);

    public StoredState AddTo(StoredState state, StateView all) =>
        all[Entry with { Name = _key }] is { } entry ? state.With(Entry, entry) : state;

    /// <param name="resources">Null deletes the entry.</param>
    public Task StoreAsync(string? resources, CancellationToken ct) => _topic.WriteAsync(_key, resources, ct);

    public StateView LastingIn(StateView all) => all.Within($"{_key} ");

    /// <summary>Call it before the offsets are committed.</summary>
    public Task CopyLastingAsync(StateChanges changes, CancellationToken ct) =>
        _topic.WriteAllAsync([.. changes.Where(each => Lasting.Declares(each.Key))], $"{_key} ", ct);

    public async Task DeleteLastingAsync(CancellationToken ct) =>
        await CopyLastingAsync(StateChanges.Deleting(LastingIn(await ReadAllAsync(ct))), ct);
}
