using System.Net;

namespace ActorBroker;

/// <summary>Ends a request to a node's HTTP port with an error status. Each API writes it in its own error format.</summary>
internal sealed class HttpRefusal(int status, string message) : Exception(message)
{
    public int Status => status;

    /// <summary>The Retry-After header of a 429 or 503 response.</summary>
    public int RetrySeconds { get; init; } = 1;

    /// <summary>The error's name, for APIs whose clients distinguish errors of one status.</summary>
    public string? Code { get; init; }

    public static HttpRefusal NotReady() => new(
        (int)HttpStatusCode.ServiceUnavailable,
        "This node is starting, stopping, or waiting for a majority of its cluster. See its log, or try another node.");

    public static HttpRefusal WrongAuthentication() => new((int)HttpStatusCode.Unauthorized, "Wrong user or password.");

    public static HttpRefusal BadRequest(string message) => new((int)HttpStatusCode.BadRequest, message);

    public static HttpRefusal NotFound(string message) => new((int)HttpStatusCode.NotFound, message);

    public static HttpRefusal TooLarge(string message) => new((int)HttpStatusCode.RequestEntityTooLarge, message);
}
