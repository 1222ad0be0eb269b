using System.Collections.Immutable;
using ActorBroker.Client.Connectors;

namespace ActorBroker.Connect.Running;

/// <summary>Stores what a source created in another system. Unlike its offsets, this entry survives a reset.</summary>
internal sealed class SourceResources(WorkerContext site, string connector)
{
    /// <summary>The name under which the source finds the entry among its offsets.</summary>
    public const string Name = "resources";

    private readonly CompactedTopic _topic = new(site.Client, $"{site.Catalog.GroupId}.{Name}");

    public async Task<ImmutableDictionary<string, string>> AddToAsync(
        ImmutableDictionary<string, string> positions, CancellationToken ct) =>
        (await _topic.ReadAsync(waitsForTransactions: true, ct)).TryGetValue(connector, out var entry)
            ? positions.SetItem(Name, entry.Value)
            : positions;

    /// <param name="resources">Null deletes the entry.</param>
    public Task StoreAsync(string? resources, CancellationToken ct) => _topic.WriteAsync(connector, resources, ct);
}
