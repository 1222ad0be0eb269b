using ActorBroker.Kafka.Wire;

namespace ActorBroker.Kafka.Messages;

/// <summary>The body of a request.</summary>
internal interface IRequest
{
    ApiKey Api { get; }

    void Write(WireWriter writer, short version);
}
