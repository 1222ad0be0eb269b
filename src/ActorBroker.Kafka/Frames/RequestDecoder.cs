using ActorBroker.Kafka.Messages;
using ActorBroker.Kafka.Wire;

namespace ActorBroker.Kafka.Frames;

/// <summary>Reads the bodies of requests.</summary>
internal static class RequestDecoder
{
    /// <summary>Reads the body that follows a header. Trailing bytes are ignored.</summary>
    /// <returns>Null for an unknown API. Check the reader's error before using the body.</returns>
    public static IRequest? Decode(RequestHeader header, ref WireReader reader) =>
        MessageTable.ReadRequest(header.Key, ref reader, header.Version);
}
