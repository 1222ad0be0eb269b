using ActorBroker.Ingest.Otlp;
using ActorBroker.Ingest.Otlp.Messages;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Node;

/// <summary>Handles an OTLP export, over HTTP or gRPC.</summary>
internal static class OtlpHandler
{
    /// <param name="readBody">Called only for a sender that may write.</param>
    public static async Task HandleAsync(IngestRequest request, OtlpSignal signal, bool isJson, Func<Task<ArraySegment<byte>>> readBody)
    {
        var (http, services) = (request.Http, request.Services);
        var rate = IngestAccess.KeyNameOf(http.Request) is { } name ? services.Access.AdmitKey(http, name) : null;
        var target = rate is null ? await AdmitUserAsync(request, signal) : AdmitKey(request, signal, rate.Key);
        var body = await readBody();
        var now = services.Clock.GetUtcNow();
        request.Encode(rate, target, () => OtlpRequest.Encode(signal, body, isJson, now, request.Memory, request.Records));
        await request.StoreAsync(target);
    }

    /// <summary>Exporters never retry a partial success, so it names only items that can never be stored.</summary>
    public static ExportResponse ResponseOf(IngestOutcome outcome) =>
        new() { PartialSuccess = outcome.Message is null ? null : new() { Rejected = outcome.Rejected, ErrorMessage = outcome.Message } };

    private static IngestTarget AdmitKey(IngestRequest request, OtlpSignal signal, WriteKey key)
    {
        var prefix = key.OtlpPrefix ?? throw new HttpRefusal(
            StatusCodes.Status403Forbidden, $"This write key takes no OTLP. Set {WriteKey.Path}.{key.Name}.otlp-prefix, such as to otel.");
        var (services, topic) = (request.Services, $"{prefix}.{signal.Name}");
        request.LimitAsPublic();
        return services.HasTopic(topic)
            ? new(topic, signal.Schema, services.Access.AnonymousCaller(request.Http, IngestAccess.Otlp.Name))
            : throw services.MissingTopic(topic);
    }

    private static async Task<IngestTarget> AdmitUserAsync(IngestRequest request, OtlpSignal signal)
    {
        var (services, node) = (request.Services, request.Services.Node);
        var (caller, topic) = (await services.Access.AuthenticateAsync(request.Http), $"{node.Settings.Ingest.OtlpPrefix}.{signal.Name}");
        TopicsRoute.DemandWrite(node.Services, caller, topic);
        if (services.HasTopic(topic)) return new(topic, signal.Schema, caller);
        if (!node.Services.AutoCreate) throw services.MissingTopic(topic);

        TopicsRoute.DemandCreate(caller, topic);
        return new(topic, signal.Schema, caller, CreatesTopic: true);
    }
}
