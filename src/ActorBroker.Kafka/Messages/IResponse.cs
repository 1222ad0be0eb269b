using ActorBroker.Kafka.Wire;

namespace ActorBroker.Kafka.Messages;

/// <summary>The body of a response.</summary>
internal interface IResponse
{
    ApiKey Api { get; }

    /// <summary>How long the client must pause after exceeding its quota (KIP-219). Always 0 for messages without this field.</summary>
    int ThrottleTimeMs
    {
        get => 0;
        set { }
    }

    void Write(WireWriter writer, short version);
}
