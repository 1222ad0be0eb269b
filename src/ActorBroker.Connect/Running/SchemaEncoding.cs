using System.Runtime.CompilerServices;
using ActorBroker.Client;
using ActorBroker.Registry.Codecs;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect.Running;

/// <summary>Encodes a source's typed records, and registers their schemas under <c>TOPIC-key</c> and <c>TOPIC-value</c>.</summary>
internal sealed class SchemaEncoding(BrokerClient client, SchemaFormat format)
{
    private readonly RecordCodecs _codecs = new(client);
    private readonly ConditionalWeakTable<DataType, Dictionary<(string Topic, string Part), RecordEncoder>> _encoders = [];

    /// <param name="part"><c>key</c> or <c>value</c>.</param>
    /// <exception cref="FormatException">The format cannot hold the value.</exception>
    public async ValueTask<byte[]> EncodeAsync(string topic, string part, TypedValue value, CancellationToken ct)
    {
        var encoders = _encoders.GetOrAdd(value.Type, _ => []);
        if (!encoders.TryGetValue((topic, part), out var encoder))
        {
            encoders[(topic, part)] = encoder = await _codecs.RegisterAsync($"{topic}-{part}", format, value.Type, ct);
        }

        return encoder.Encode(value.Value);
    }
}
