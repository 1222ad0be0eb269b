using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using ActorBroker.Log;

namespace ActorBroker.Objects;

/// <summary>JSON objects with a checksum.</summary>
/// <remarks><code>"ABJSON1 " | CRC-32C of the JSON, 8 hex digits | "\n" | JSON</code></remarks>
internal static class CheckedObjects
{
    private const int HeaderBytes = 17;
    private const int BytesMax = 1 << 30;

    public static byte[] Encode<T>(T value, JsonTypeInfo<T> type)
    {
        var json = JsonSerializer.SerializeToUtf8Bytes(value, type);
        return [.. HeaderOf(json), .. json];
    }

    public static Task PutJsonAsync<T>(this IObjectStore store, string name, T value, JsonTypeInfo<T> type, CancellationToken ct) =>
        store.PutAsync(name, Encode(value, type), ct);

    /// <returns>Null if the object does not exist.</returns>
    public static async Task<T?> ReadJsonAsync<T>(this IObjectStore store, string name, JsonTypeInfo<T> type, CancellationToken ct)
        where T : class
    {
        if (await store.TryReadAllAsync(name, BytesMax, ct).ConfigureAwait(false) is not { } bytes)
        {
            return null;
        }

        try
        {
            return bytes.Length > HeaderBytes && bytes.AsSpan().StartsWith(HeaderOf(bytes.AsSpan(HeaderBytes)))
                ? JsonSerializer.Deserialize(bytes.AsSpan(HeaderBytes), type)
                : throw ObjectStoreException.Damaged(store, name, "its checksum does not match, or a newer version wrote it");
        }
        catch (JsonException cause)
        {
            throw ObjectStoreException.Damaged(store, name, cause.Message);
        }
    }

    private static byte[] HeaderOf(ReadOnlySpan<byte> json) => Encoding.ASCII.GetBytes($"ABJSON1 {Crc32C.Of(json):x8}\n");
}
