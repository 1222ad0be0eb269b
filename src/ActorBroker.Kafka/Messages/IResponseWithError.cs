namespace ActorBroker.Kafka.Messages;

/// <summary>A response with one error for the whole request.</summary>
internal interface IResponseWithError : IResponse
{
    short ErrorCode { get; set; }

    string? ErrorMessage { get; set; }
}

internal static class ResponseErrors
{
    public static void Fail(this IResponseWithError response, ErrorCode error, string message) =>
        (response.ErrorCode, response.ErrorMessage) = ((short)error, message);
}
