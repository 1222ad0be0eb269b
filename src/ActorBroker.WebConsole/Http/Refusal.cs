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
        SessionError.UnknownTopicOrPartition or SessionError.GroupNotFound => NotFound(TextOf(refused)),
        SessionError.TopicExists or SessionError.NonEmptyGroup or SessionError.UnknownMember => new(Status409Conflict, TextOf(refused)),
        SessionError.BatchTooLarge => new(Status413PayloadTooLarge, TextOf(refused)),
        SessionError.NotAllowed => new(Status500InternalServerError, $"The node's own client is refused (actorbroker.client.security): {TextOf(refused)}"),
        _ when refused.IsRetriable || refused is BrokerTimeoutException or BrokerUnavailableException => new(Status503ServiceUnavailable, TextOf(refused)),
        _ => BadRequest(TextOf(refused)),
    };

    /// <summary>Without the name of the error code, where the broker has a sentence behind it.</summary>
    private static string TextOf(BrokerException refused) => refused.Reason.Split(": ", 2) is [var code, var sentence] && code.All(char.IsAsciiLetter)
        ? refused.Message.Replace(refused.Reason, sentence, StringComparison.Ordinal)
        : refused.Message;
}

/// <summary>Why a request is not done.</summary>
internal sealed record Problem(int Status, string Message);
