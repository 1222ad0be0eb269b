using ActorBroker.Client;
using ActorBroker.Messages;
using ActorBroker.Sessions.Authorization;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Node;

/// <summary>Erases a key, and tells whether its bytes are gone.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class ErasureRoutes(BrokerNode node, InternalClient client)
{
    public async Task EraseAsync(HttpContext context, HttpCaller caller, CancellationToken ct)
    {
        var (keys, key, response) = (Erasable(context, caller), KeyPath.KeyOf(context, fromEnd: 2), context.Response);
        if (context.Request.Query.Keys.Any(name => name != KeyPath.Hex) || KeyRoutes.IsConditional(context.Request))
        {
            throw HttpRefusal.BadRequest("An erasure takes no condition, and only hex. To wait, poll the address in its Location header.");
        }

        caller.Audit("DeleteRecords", $"{keys.Topic}: erase 1 key", refusal: null);
        var erasure = await keys.EraseAsync(key, ct: ct);
        var status = $"/topics/{keys.Topic}/erasures/{erasure.Id}";
        (response.StatusCode, response.Headers.Location) = (StatusCodes.Status202Accepted, status);
        await response.WriteAsJsonAsync(
            new { Version = erasure.Versions[0], Status = status, erasure.OtherCopies }, HttpApi.Json, context.RequestAborted);
    }

    public async Task CheckAsync(HttpContext context, HttpCaller caller, CancellationToken ct)
    {
        try
        {
            var pending = await Erasable(context, caller).GetErasure(context.Parameter("id")).GetPendingAsync(ct);
            context.Response.Headers.CacheControl = "no-store";
            await context.Response.WriteAsJsonAsync(new { Complete = pending.Count == 0, pending }, HttpApi.Json, context.RequestAborted);
        }
        catch (FormatException malformed)
        {
            throw HttpRefusal.BadRequest(malformed.Message);
        }
    }

    private KeyStore Erasable(HttpContext context, HttpCaller caller)
    {
        var topic = context.Parameter("topic");
        caller.Demand("DeleteRecords", new RequiredPermission(AccessOperation.Delete, ResourceKind.Topic, topic));
        return node.Metadata.Current.Topic(topic) is null
            ? throw HttpRefusal.NotFound($"There is no topic {topic}. Check its name, and whether `actorbroker trash list` has it.")
            : client.Client.Keys(topic);
    }
}
