using ActorBroker.Client;
using ActorBroker.Connect;
using ActorBroker.Registry.Codecs;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Node;

/// <summary>Finds the stored bytes of a key that a path gives as JSON, in a topic whose keys have a schema.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class StoredKeys(BrokerNode node, Func<Connect.Schemas.SchemaRegistry> registry)
{
    /// <inheritdoc cref="KeyEncodings.OfAsync"/>
    public async Task<List<byte[]>> EncodingsAsync(HttpContext context, string topic, byte[] text, CancellationToken ct) =>
        // Opening the registry would create its topic.
        context.Request.Query.ContainsKey(KeyPath.Hex) || node.Metadata.Current.Topic(InternalNames.Schemas) is null
            ? []
            : await new KeyEncodings(new RegistryClient(registry().AnswerAsync)).OfAsync(topic, text, ct);

    /// <summary>Reads a key by its own bytes, or else by the encoding that was written last.</summary>
    public async Task<KeyPage> ReadAsync(
        HttpContext context, KeyStore keys, byte[] text, Func<byte[], Task<KeyPage>> read, CancellationToken ct)
    {
        var page = await read(text);
        if (page.Version > 0) return page;

        var encodings = await EncodingsAsync(context, keys.Topic, text, ct);
        return await KeyEncodings.LastWrittenAsync(keys, encodings, ct) is { } key ? await read(key) : page;
    }
}
