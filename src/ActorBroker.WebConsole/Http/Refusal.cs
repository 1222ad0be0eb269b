using ActorBroker.Client;
using static Microsoft.AspNetCore.Http.StatusCodes;

namespace ActorBroker.WebConsole.Http;

/// <summary>Ends a request; the caller gets a <see cref="Problem"/>.</summary>
internal sealed class Refusal(int status, string message) : Exception(message)
{
    public int Status => status;

    public static Refusal BadRequest(string message) => new(Status400BadRequest, message);

    public static Refusal NotFound(string message) => new(Status404NotFound, message);

    public static Refusal Of(BrokerException refused) => refused.Error switch
    {
        SessionError.UnknownTopicOrPartition or SessionError.GroupNotFound => NotFound(refused.Message),
        SessionError.TopicExists or SessionError.NonEmptyGroup or SessionError.UnknownMember => new(Status409Conflict, refused.Message),
        SessionError.BatchTooLarge => new(Status413PayloadTooLarge, refused.Message),
        SessionError.NotAllowed => new(Status500InternalServerError, $"The node's own client is refused (actorbroker.client.security): {refused.Message}"),
        _ when refused.IsRetriable || refused is BrokerTimeoutException or BrokerUnavailableException => new(Status503ServiceUnavailable, refused.Message),
        _ => BadRequest(refused.Message),
    };
}

/// <summary>Why a request is not done.</summary>
internal sealed record Problem(int Status, string Message);
