using System.Text;
using System.Text.Json;
using ActorBroker.Client;
using ActorBroker.Connect.Verification;
using ActorBroker.Registry.Codecs;
using ActorBroker.Registry.Schemas;

namespace ActorBroker.Connect;

/// <summary>Encodes a key that is given as JSON under each version of the subject <c>TOPIC-key</c>.</summary>
/// <remarks>Not thread-safe. It remembers each subject's versions. Methods throw <see cref="RegistryException"/> and
/// <see cref="ConnectorException"/>.</remarks>
internal sealed class KeyEncodings(RegistryClient registry)
{
    private readonly RecordCodecs _codecs = new(registry);
    private readonly Dictionary<string, List<int>> _idsByTopic = [];

    /// <summary>Chooses among a key's encodings the one that was written last.</summary>
    /// <returns>Null if the index knows none of them.</returns>
    public static async Task<byte[]?> LastWrittenAsync(KeyStore store, List<byte[]> encodings, CancellationToken ct)
    {
        var pages = await Task.WhenAll(encodings.Select(key => store.GetLatestAsync(key, ct)));
        return encodings.Zip(pages).Where(each => each.Second.Version > 0)
            .OrderByDescending(each => each.Second.Records is [var latest] ? latest.Timestamp : default)
            .Select(each => each.First).FirstOrDefault();
    }

    /// <param name="text">JSON, or a string without its quotes.</param>
    /// <returns>The key's bytes under each schema that can express it, the newest first.</returns>
    public async Task<List<byte[]>> OfAsync(string topic, byte[] text, CancellationToken ct)
    {
        List<byte[]> encodings = [];
        if (!_idsByTopic.TryGetValue(topic, out var ids)) _idsByTopic[topic] = ids = await IdsOfAsync($"{topic}-key", ct);
        foreach (var id in ids)
        {
            var codec = await _codecs.CodecAsync(id, ct);
            var key = Encode(codec, text) ?? Encode(codec, JsonSerializer.SerializeToUtf8Bytes(Encoding.UTF8.GetString(text)));
            if (key is not null) encodings.Add(key);
        }

        return encodings;
    }

    /// <returns>Null unless the bytes decode to the same JSON. A schema that drops or adds a field would name another key.</returns>
    private static byte[]? Encode(SchemaCodec codec, byte[] json)
    {
        try
        {
            if (CanonicalText.Parse(json) is not { } given) return null;
            var key = codec.Encoder().EncodeJson(json);
            var decoded = CanonicalText.Parse(codec.ToJson(key));
            return decoded is { } read && CanonicalText.OfJson(read) == CanonicalText.OfJson(given) ? key : null;
        }
        catch (FormatException)
        {
            return null;
        }
    }

    private async Task<List<int>> IdsOfAsync(string subject, CancellationToken ct)
    {
        List<int> ids = [];
        try
        {
            var versions = await registry.GetAsync<int[]>(["subjects", subject, "versions"], name => name == "deleted" ? "true" : null, ct);
            foreach (var version in (versions ?? []).OrderDescending())
            {
                var found = await registry.FindAsync(["subjects", subject, "versions", $"{version}"], withDeleted: true, ct);
                if (found is var (id, _) && !ids.Contains(id)) ids.Add(id);
            }
        }
        catch (RegistryException absent) when (absent.Error == RegistryError.SubjectNotFound)
        {
            // The topic's keys have no schema.
        }

        return ids;
    }
}
