using System.Net.Http.Headers;

namespace ActorBroker.Connect.Http;

/// <param name="IsCut">The body is longer than what was read of it.</param>
internal sealed record HttpAnswer(int Status, HttpResponseHeaders Headers, byte[] Body, bool IsCut)
{
    public bool IsSuccess => Status is >= 200 and < 300;

    /// <summary>Whether the same request may succeed later, without anybody's help.</summary>
    public static bool MayPass(int status) => status is 408 or 425 or 429 or >= 500;
}
