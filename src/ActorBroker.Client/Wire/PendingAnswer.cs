using System.Buffers.Binary;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Frames;
using ActorBroker.Kafka.Messages;
using ActorBroker.Kafka.Wire;

namespace ActorBroker.Client.Wire;

/// <summary>A request on its way, and whom its answer is told.</summary>
/// <param name="hasAnswer">False: Produce with acks 0, done when it is written.</param>
/// <param name="done">Called once, on a thread of the connection: with the answer, or with why there is none.</param>
internal sealed class PendingAnswer(IRequest request, bool hasAnswer, Action<IResponse?, Exception?> done)
{
    public IRequest Request => request;

    public bool HasAnswer => hasAnswer;

    /// <summary>Whom the broker shows as the one who asks.</summary>
    public required string ClientId { get; init; }

    public short Version { get; set; }

    public int CorrelationId { get; set; }

    public void Written() => done(null, null);

    public void Fail(Exception why) => done(null, why);

    /// <summary>Takes the answer's bytes, of which the answer has slices from then on.</summary>
    /// <returns>Null, or what is wrong with them; then nobody was told.</returns>
    public string? Complete(ReadOnlyMemory<byte> frame)
    {
        var reader = new WireReader(frame);
        int answered;
        IResponse? body;
        if (IsUnknownVersion(frame.Span))
        {
            answered = reader.ReadInt32();
            body = new ApiVersionsResponse { ErrorCode = (short)ErrorCode.UnsupportedVersion };
        }
        else
        {
            body = ResponseDecoder.Decode(request.Api, Version, ref reader, out answered);
        }

        if (answered != CorrelationId)
        {
            return $"its response has correlation ID {answered}, expected {CorrelationId}";
        }

        if (body is null || reader.Error != WireError.None)
        {
            return $"its response to {request.Api}, version {Version}, cannot be read ({reader.Error})";
        }

        done(body, null);
        return null;
    }

    /// <summary>A broker that does not know our version of ApiVersions should answer in version 0 (KIP-511); librdkafka's mock mixes the
    /// two. The error is at the same place in all of them, and all that counts.</summary>
    private bool IsUnknownVersion(ReadOnlySpan<byte> frame) =>
        request.Api == ApiKey.ApiVersions && frame.Length >= 6
        && (ErrorCode)BinaryPrimitives.ReadInt16BigEndian(frame[4..]) == ErrorCode.UnsupportedVersion;
}
