using System.Net;

namespace ActorBroker.Ingest;

/// <summary>Refuses a whole request. SDKs send it again after 429 and 503, and drop it after any other status.</summary>
internal sealed class IngestException(HttpStatusCode status, string message) : Exception(message)
{
    public int Status => (int)status;

    public static IngestException Malformed(string message) => new(HttpStatusCode.BadRequest, message);

    public static IngestException TooLarge(string message) => new(HttpStatusCode.RequestEntityTooLarge, message);
}
