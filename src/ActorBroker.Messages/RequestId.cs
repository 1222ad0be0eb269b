namespace ActorBroker.Messages;

/// <summary>Correlates a reply with its request within the sending actor.</summary>
/// <param name="Call">The request's number, like a correlation ID: increasing, and unique for the sender's lifetime.</param>
/// <param name="Part">Which part of the request the message is about, for example the index of a partition in it.</param>
internal readonly record struct RequestId(long Call, int Part);
