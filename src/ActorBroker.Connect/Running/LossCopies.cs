using System.Collections.Immutable;
using System.Text;
using ActorBroker.Client;
using ActorBroker.Client.Connectors;

namespace ActorBroker.Connect.Running;

/// <summary>Stores the entries of a <see cref="SinkReset"/> where they outlast the sink's offsets, whichever program resets those.
/// </summary>
internal sealed class LossCopies(BrokerClient client, ConnectorCatalog catalog, ConnectorDescription connector)
{
    private readonly CompactedTopic _topic = new(client, $"{catalog.GroupId}.{SourceResources.Name}");
    private readonly string _prefix = $"lost {connector.Kind} {connector.Name} ";

    public async Task<Dictionary<string, string>> ReadAsync(CancellationToken ct) =>
        (await _topic.ReadAsync(waitsForTransactions: true, ct)).Where(each => each.Key.StartsWith(_prefix, StringComparison.Ordinal))
        .ToDictionary(each => each.Key[_prefix.Length..], each => each.Value.Value);

    /// <summary>The offsets of a sink that has not run since its reset still lack its losses.</summary>
    public async Task<ImmutableDictionary<string, string>> ReadWithOffsetsAsync(bool waitsForTransactions, CancellationToken ct) =>
        (await catalog.ReadPositionsAsync(connector, waitsForTransactions, ct)).SetItems(await ReadAsync(ct));

    /// <summary>Changes a known loss of any connector, with its copy if it is a sink's.</summary>
    /// <param name="text">Null ends the loss.</param>
    public async Task WriteWithOffsetAsync(string name, string? text, CancellationToken ct)
    {
        await catalog.PositionsOf(connector).WriteAsync(name, text, ct);
        if (SinkLosses.Parse(name) is not null) await _topic.WriteAsync(_prefix + name, text, ct);
    }

    /// <param name="value">Null deletes the entry.</param>
    public ProducerRecord<byte[], byte[]> RecordOf(string name, string? value) =>
        new(_topic.Name, Encoding.UTF8.GetBytes(_prefix + name), value is null ? null : Encoding.UTF8.GetBytes(value));

    public Task EnsureAsync(CancellationToken ct) => _topic.EnsureAsync(ct);

    public async Task DeleteAsync(CancellationToken ct)
    {
        foreach (var name in (await ReadAsync(ct)).Keys) await _topic.WriteAsync(_prefix + name, null, ct);
    }
}
