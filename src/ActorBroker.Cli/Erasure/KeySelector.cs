using System.Text;
using System.Text.Json;
using ActorBroker.Cli.Commands.Records;
using ActorBroker.Connect.Verification;

namespace ActorBroker.Cli.Erasure;

/// <summary>Recognizes stored keys by their bytes, or by what <c>consume --decode</c> prints for them.</summary>
internal sealed class KeySelector(RecordDecoder decoder)
{
    /// <summary>Latin-1 gives any bytes a text of their own.</summary>
    private readonly Dictionary<string, string> _byBytes = [];
    private readonly Dictionary<string, string> _byJson = [];

    public bool IsEmpty => _byBytes.Count == 0;

    /// <param name="name">The key as the user has given it.</param>
    public void AddGiven(string name, byte[] bytes, bool isText)
    {
        _byBytes.TryAdd(Encoding.Latin1.GetString(bytes), name);
        if (!isText) return;

        // A key that its schema makes a string may be given without the quotes.
        _byJson.TryAdd(CanonicalOf(bytes) ?? CanonicalOf(JsonSerializer.SerializeToUtf8Bytes(name))!, name);
    }

    /// <summary>Adds a stored key, in all its encodings.</summary>
    public async ValueTask AddKeyOfAsync(StoredRecord record)
    {
        var bytes = Encoding.Latin1.GetString(record.Key!);
        if (_byBytes.TryAdd(bytes, bytes) && await DecodedAsync(record) is { } json)
        {
            _byJson.TryAdd(json, bytes);
            _byBytes[bytes] = _byJson[json];
        }
    }

    /// <returns>A name that all encodings of the record's key share; null if it is not selected.</returns>
    public async ValueTask<string?> FindAsync(StoredRecord record)
    {
        if (record.Key is not { } key) return null;
        if (_byBytes.TryGetValue(Encoding.Latin1.GetString(key), out var name)) return name;
        if (WindowKeys.IsPlausible(key) && _byBytes.TryGetValue(Encoding.Latin1.GetString(key.AsSpan(..^(2 * sizeof(long)))), out name))
        {
            return name;
        }

        return _byJson.Count > 0 && await DecodedAsync(record) is { } json ? _byJson.GetValueOrDefault(json) : null;
    }

    private static string? CanonicalOf(byte[] json) => CanonicalText.Parse(json) is { } parsed ? CanonicalText.OfJson(parsed) : null;

    /// <returns>Null for a key that is printed as it is.</returns>
    private async ValueTask<string?> DecodedAsync(StoredRecord record) =>
        await decoder.TryDecodeAsync(record.Key, record.Headers, isKey: true) is { } json ? CanonicalOf(json) : null;
}
