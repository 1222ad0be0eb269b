using System.Buffers.Binary;
using System.Threading.Channels;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Frames;
using ActorBroker.Kafka.Messages;
using ActorBroker.Kafka.Wire;

namespace ActorBroker.Client.Wire;

/// <summary>A pending request and its completion callback.</summary>
/// <param name="hasResponse">False for Produce with acks=0, which completes once it is written.</param>
/// <param name="done">Called once on a connection thread, with the response or the failure.</param>
internal sealed class InFlightRequest(IRequest request, bool hasResponse, Action<IResponse?, Exception?> done)
{
    public IRequest Request => request;

    public bool HasResponse => hasResponse;

    /// <summary>The client ID for the request header.</summary>
    public required string ClientId { get; init; }

    /// <summary>As <see cref="KafkaConnection.ResponseBuffer"/>, for this request alone.</summary>
    public Func<int, byte[]>? ResponseBuffer { get; init; }

    /// <summary>The requests that must directly follow this one. No others are written until this channel completes.</summary>
    public ChannelReader<InFlightRequest>? Sequel { get; init; }

    public short Version { get; set; }

    public int CorrelationId { get; set; }

    /// <summary>Returns a callback that completes a task.</summary>
    public static Action<IResponse?, Exception?> Completing<T>(TaskCompletionSource<T> reply) =>
        (response, failure) => _ = failure is null ? reply.TrySetResult((T)response!) : reply.TrySetException(failure);

    public void Written() => done(null, null);

    public void Fail(Exception why) => done(null, why);

    /// <summary>Decodes the response, which keeps slices of the frame, and calls the callback.</summary>
    /// <returns>Null on success. Otherwise the protocol error, and the callback was not called.</returns>
    public string? Complete(ReadOnlyMemory<byte> frame)
    {
        var reader = new WireReader(frame);
        int correlationId;
        IResponse? body;
        if (IsUnknownVersion(frame.Span))
        {
            correlationId = reader.ReadInt32();
            body = new ApiVersionsResponse { ErrorCode = (short)ErrorCode.UnsupportedVersion };
        }
        else
        {
            body = ResponseDecoder.Decode(request.Api, Version, ref reader, out correlationId);
        }

        if (correlationId != CorrelationId)
        {
            return $"its response has correlation ID {correlationId}, expected {CorrelationId}";
        }

        if (body is null || reader.Error != WireError.None)
        {
            return $"its response to {request.Api}, version {Version}, cannot be read ({reader.Error})";
        }

        done(body, null);
        return null;
    }

    /// <summary>A broker that lacks our ApiVersions version should respond in version 0 (KIP-511), but librdkafka's mock cluster mixes the
    /// formats of version 0 and of the requested version. Only the error code matters, and it is at the same position in every
    /// version.</summary>
    private bool IsUnknownVersion(ReadOnlySpan<byte> frame) =>
        request.Api == ApiKey.ApiVersions && frame.Length >= 6
        && (ErrorCode)BinaryPrimitives.ReadInt16BigEndian(frame[4..]) == ErrorCode.UnsupportedVersion;
}
