using ActorBroker.Ingest.Tracking;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Node;

/// <summary>Handles a request in Segment's protocol.</summary>
internal static class TrackingHandler
{
    /// <summary>Its name in the lineage map.</summary>
    private const string ClientId = "tracking";

    /// <param name="type">The type of a single event; null for a batch.</param>
    public static async Task HandleAsync(IngestRequest request, string? type)
    {
        var (http, services) = (request.Http, request.Services);
        request.LimitAsPublic();

        // A request whose key is not in its body can be refused unread.
        var rate = IngestAccess.KeyNameOf(http.Request) is { } name ? services.Access.AdmitKey(http, name) : null;
        var events = new EventRequest(await request.ReadBodyAsync(), type);
        rate ??= services.Access.AdmitKey(http, events.WriteKey);

        var key = rate.Key;
        var topic = key.Topic ?? throw new HttpRefusal(
            StatusCodes.Status403Forbidden, $"This write key takes no tracking events. Set {WriteKey.Path}.{key.Name}.topic.");
        if (!services.HasTopic(topic)) throw services.MissingTopic(topic);

        var target = new IngestTarget(topic, EventEncoder.Schema, services.Access.AnonymousCaller(http, ClientId));
        var origin = new EventOrigin(
            key.Name, key.StoresAddress ? target.Caller.Address : null,
            DateTimeOffset.FromUnixTimeMilliseconds(services.Clock.GetUtcNow().ToUnixTimeMilliseconds()).UtcDateTime);
        request.Encode(rate, target, () => events.Encode(request.Records, origin, Guid.NewGuid));
        await request.StoreAsync(target);
    }
}
