using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Client.Wire;

/// <summary>An immutable message between the client's engines and its <c>Wire</c> actors, which translate to and from the Kafka
/// protocol.</summary>
/// <remarks>Either side may stop while one is in transit, and the other detects that, so it is not logged as a dead letter.</remarks>
internal interface ISessionMessage : INoSerializationVerificationNeeded, IDeadLetterSuppression;

/// <summary>A request with exactly one reply to its sender, which may always be <see cref="RequestRefused"/>.</summary>
internal interface ISessionRequest : ISessionMessage;

/// <summary>The reply to an <see cref="ISessionRequest"/>.</summary>
internal interface ISessionReply : ISessionMessage;

/// <summary>Reply: nothing was done.</summary>
/// <param name="Message">A readable description of the error.</param>
internal sealed record RequestRefused(SessionError Error, string Message) : ISessionReply;
