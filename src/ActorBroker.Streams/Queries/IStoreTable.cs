using System.Text.Json;
using ActorBroker.Streams.Tasks;

namespace ActorBroker.Streams.Queries;

/// <summary>An untyped view of a table, for HTTP queries.</summary>
internal interface IStoreTable
{
    StoreNode Store { get; }

    /// <param name="text">A string key as it is; any other key as JSON, with optional quotes.</param>
    /// <returns>The serialized key, or null if the text is not a valid key.</returns>
    byte[]? KeyOf(string text);

    void Write(Utf8JsonWriter to, byte[]? key, byte[] value);
}
