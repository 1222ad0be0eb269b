using System.Text.Json;
using ActorBroker.Streams.Tasks;

namespace ActorBroker.Streams.Queries;

/// <summary>A table as people and other programs see it, who do not know its types.</summary>
internal interface IStoreTable
{
    StoreNode Store { get; }

    /// <param name="text">A text as it is; anything else as JSON, with quotes or without.</param>
    /// <returns>Null: it is no such key.</returns>
    byte[]? KeyOf(string text);

    void Write(Utf8JsonWriter to, byte[]? key, byte[] value);
}
