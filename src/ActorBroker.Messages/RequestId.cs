namespace ActorBroker.Messages;

/// <summary>Correlates a reply with its request within the sending actor.</summary>
/// <param name="Call">An increasing call number, unique for the sender's lifetime.</param>
/// <param name="Part">Which part of the call the message is about, for example the position of a partition in a request.</param>
public readonly record struct RequestId(long Call, int Part);
