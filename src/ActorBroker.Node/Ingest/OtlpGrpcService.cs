using System.Buffers;
using System.IO.Compression;
using ActorBroker.Ingest;
using ActorBroker.Ingest.Otlp;
using Google.Protobuf;
using Grpc.AspNetCore.Server.Model;
using Grpc.Core;
using Grpc.Net.Compression;
using Microsoft.Extensions.DependencyInjection;
using static Microsoft.AspNetCore.Http.StatusCodes;

namespace ActorBroker.Node;

/// <summary>OTLP's three gRPC services.</summary>
/// <remarks>Their unary methods are served as client streams, which look the same on the wire. A stream's handler runs before the message
/// is read, so it can refuse the sender first and count the message's memory.</remarks>
internal sealed class OtlpGrpcService(IngestPipeline pipeline) : IServiceMethodProvider<OtlpGrpcService>
{
    /// <summary>A flag and a length precede a message.</summary>
    private const int FrameHeaderBytes = 5;

    private static readonly Marshaller<byte[]> Bytes = new(
        (bytes, context) => context.Complete(bytes), context => context.PayloadAsReadOnlySequence().ToArray());

    public static void AddTo(IServiceCollection services, IngestPipeline pipeline)
    {
        var service = new OtlpGrpcService(pipeline);
        services.AddSingleton(service).AddSingleton<IServiceMethodProvider<OtlpGrpcService>>(service);
        services.AddGrpc(grpc => (grpc.MaxReceiveMessageSize, grpc.CompressionProviders) = (null, [new DeferredGzip()]));
    }

    public void OnServiceMethodDiscovery(ServiceMethodProviderContext<OtlpGrpcService> context)
    {
        foreach (var signal in OtlpSignal.All)
        {
            var method = new Method<byte[], byte[]>(MethodType.ClientStreaming, signal.Service, "Export", Bytes, Bytes);
            context.AddClientStreamingMethod(method, [], (_, messages, call) => ExportAsync(signal, messages, call));
        }
    }

    /// <summary>Exporters give up after RESOURCE_EXHAUSTED, so only a request that is too large gets it.</summary>
    private static StatusCode CodeOf(int status) => status switch
    {
        Status401Unauthorized => StatusCode.Unauthenticated,
        Status403Forbidden => StatusCode.PermissionDenied,
        Status413PayloadTooLarge => StatusCode.ResourceExhausted,
        Status429TooManyRequests or Status503ServiceUnavailable => StatusCode.Unavailable,
        _ => StatusCode.InvalidArgument,
    };

    private static async Task<ArraySegment<byte>> ReadAsync(IngestRequest request, IAsyncStreamReader<byte[]> messages)
    {
        using var timeout = new CancellationTokenSource(IngestRequest.BodyTimeout);
        var buffered = await BufferAsync(request, timeout.Token);
        request.Memory.Reserve(buffered);
        try
        {
            if (!await messages.MoveNext(timeout.Token)) throw HttpRefusal.BadRequest("The call has no message.");
        }
        catch (RpcException cause)
        {
            throw HttpRefusal.BadRequest($"The message cannot be read: {cause.Status.Detail}");
        }

        request.Memory.Release(buffered);    // only the copy is left
        return request.Decompress(messages.Current);
    }

    /// <summary>Waits until the connection's buffer has the whole body, which it counts as it arrives.</summary>
    /// <returns>Its size.</returns>
    private static async Task<long> BufferAsync(IngestRequest request, CancellationToken ct)
    {
        var (body, buffered) = (request.Http.Request.BodyReader, 0L);
        while (true)
        {
            var read = await body.ReadAsync(ct);
            var length = read.Buffer.Length;
            body.AdvanceTo(read.Buffer.Start, read.Buffer.End);
            if (length - FrameHeaderBytes > request.BodyBytesMax) throw RequestBody.TooLarge(null, request.BodyBytesMax);

            request.Memory.Reserve(length - buffered);
            buffered = length;
            if (read.IsCompleted) return buffered;
        }
    }

    private async Task<byte[]> ExportAsync(OtlpSignal signal, IAsyncStreamReader<byte[]> messages, ServerCallContext call)
    {
        var outcome = await pipeline.ServeAsync(
            call.GetHttpContext(), "otlp-grpc",
            request => OtlpHandler.HandleAsync(request, signal, isJson: false, () => ReadAsync(request, messages)));
        return outcome.Status == Status200OK
            ? OtlpHandler.ResponseOf(outcome).ToByteArray()
            : throw new RpcException(new Status(CodeOf(outcome.Status), outcome.Message!));
    }

    /// <summary>Leaves a message compressed, so that the request decompresses it within its own limits.</summary>
    private sealed class DeferredGzip : ICompressionProvider
    {
        public string EncodingName => "gzip";

        public Stream CreateDecompressionStream(Stream stream) => stream;

        public Stream CreateCompressionStream(Stream stream, CompressionLevel? compressionLevel) =>
            new GZipStream(stream, compressionLevel ?? CompressionLevel.Fastest, leaveOpen: true);
    }
}
