using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Client.Wire;

/// <summary>What the client's engines say to a broker, and hear from it. <c>Wire</c> puts it into the Kafka protocol. Immutable.</summary>
/// <remarks>Either side may end while one is on its way, and the other hears of that: no reason for a line in an application's log.</remarks>
internal interface ISessionMessage : INoSerializationVerificationNeeded, IDeadLetterSuppression;

/// <summary>Question or command with exactly one answer, which goes to its sender; <see cref="RequestRefused"/> is always a possible one.</summary>
internal interface ISessionRequest : ISessionMessage;

/// <summary>Answer to an <see cref="ISessionRequest"/>.</summary>
internal interface ISessionReply : ISessionMessage;

/// <summary>Reply: nothing was done.</summary>
/// <param name="Message">For people: names the thing, the value and the limit.</param>
internal sealed record RequestRefused(SessionError Error, string Message) : ISessionReply;
