using System.Net.Http.Headers;

namespace ActorBroker.Connect.Http;

/// <param name="IsTruncated">Whether the body was truncated at the size limit.</param>
internal sealed record HttpResponse(int Status, HttpResponseHeaders Headers, byte[] Body, bool IsTruncated)
{
    public bool IsSuccess => Status is >= 200 and < 300;

    /// <summary>Whether the same request may succeed when it is retried.</summary>
    public static bool IsRetriable(int status) => status is 408 or 425 or 429 or >= 500;
}
