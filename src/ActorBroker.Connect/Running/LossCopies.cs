using System.Text;
using ActorBroker.Client;
using ActorBroker.Client.Connectors;

namespace ActorBroker.Connect.Running;

/// <summary>Stores the entries of a <see cref="SinkReset"/> where they outlast the sink's offsets, whichever program resets those.
/// </summary>
internal sealed class LossCopies(BrokerClient client, ConnectorCatalog catalog, ConnectorDescription connector)
{
    private readonly CompactedTopic _topic = SourceResources.TopicOf(client, catalog);
    private readonly string _prefix = $"lost {connector.Kind} {connector.Name} ";

    public async Task<StateView> ReadAsync(CancellationToken ct) => (await _topic.ReadStateAsync(ct)).Within(_prefix);

    /// <summary>The offsets of a sink that has not run since its reset still lack its losses.</summary>
    public async Task<StoredState> ReadWithOffsetsAsync(bool waitsForTransactions, CancellationToken ct) =>
        (await catalog.ReadStateAsync(connector, waitsForTransactions, ct)).With(await ReadAsync(ct));

    /// <summary>Changes a known loss of any connector, with its copy if it is a sink's.</summary>
    /// <param name="text">Null accepts the loss.</param>
    public async Task WriteWithOffsetAsync(Loss loss, string? text, CancellationToken ct)
    {
        var (offsets, name) = (catalog.PositionsOf(connector), KnownLosses.All[loss].Name);
        var consent = KnownLosses.AcceptedDeletes[loss.Subject];
        if (loss.HoldsDeletes) await offsets.WriteAsync(consent.Name, consent.Format.Write(text is null), ct);
        await offsets.WriteAsync(name, text, ct);
        if (SinkState.Losses.Declares(name)) await _topic.WriteAsync(_prefix + name, text, ct);
    }

    /// <param name="value">Null deletes the entry.</param>
    public ProducerRecord<byte[], byte[]> RecordOf(string name, string? value) =>
        new(_topic.Name, Encoding.UTF8.GetBytes(_prefix + name), value is null ? null : Encoding.UTF8.GetBytes(value));

    public Task EnsureAsync(CancellationToken ct) => _topic.EnsureAsync(ct);

    public async Task DeleteAsync(CancellationToken ct) =>
        await _topic.WriteAllAsync(StateChanges.Deleting(await ReadAsync(ct)), _prefix, ct);
}
