using ActorBroker.Client;
using ActorBroker.Messages;
using ActorBroker.Sessions.Authorization;
using ActorBroker.Topics;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Node;

/// <summary>Erases a key, and tells whether its bytes are gone.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class ErasureRoutes(BrokerNode node, InternalClient client, StoredKeys stored)
{
    public async Task EraseAsync(HttpContext context, HttpCaller caller, CancellationToken ct)
    {
        var (keys, key, response) = (Erasable(context, caller), KeyPath.KeyOf(context, fromEnd: 2), context.Response);
        if (context.Request.Query.Keys.Any(name => name != KeyPath.Hex) || KeyRoutes.IsConditional(context.Request))
        {
            throw HttpRefusal.BadRequest("An erasure takes no condition, and only hex. To wait, poll the address in its Location header.");
        }

        // Without an index, the response could not tell whether anything is erased.
        if (node.Metadata.Current.Topic(keys.Topic) is { } topic && !KeySettings.IsIndexedIn(topic.Configs))
        {
            throw HttpRefusal.BadRequest($"Topic {keys.Topic} has no key index. Set {KeyNames.Index}=true, or run `actorbroker erase`.");
        }

        ReadOnlyMemory<byte>[] encodings = [key, .. await stored.EncodingsAsync(context, keys.Topic, key, ct)];
        caller.Audit("DeleteRecords", $"{keys.Topic}: erase 1 key", refusal: null);
        var erasure = await keys.Eraser.EraseAsync(encodings, long.MaxValue, origin => caller.HasPermission(DeleteOn(origin)), ct);
        foreach (var origin in erasure.Origins) caller.Audit("DeleteRecords", $"{origin}: erase 1 key in the trash", refusal: null);
        if (erasure.Versions.All(version => version == 0))
        {
            throw HttpRefusal.NotFound(
                "The key index has never seen the key. Give it as `actorbroker consume --decode` prints it, or run `actorbroker erase`.");
        }

        var status = $"/topics/{keys.Topic}/erasures/{erasure.Id}";
        (response.StatusCode, response.Headers.Location) = (StatusCodes.Status202Accepted, status);
        await response.WriteAsJsonAsync(
            new { Version = erasure.Versions.Max(), Status = status, erasure.OtherCopies }, HttpApi.Json, context.RequestAborted);
    }

    public async Task CheckAsync(HttpContext context, HttpCaller caller, CancellationToken ct)
    {
        try
        {
            var erasure = Erasable(context, caller).GetErasure(context.Parameter("id"));
            foreach (var origin in erasure.Origins) caller.Demand("DeleteRecords", DeleteOn(origin));
            var pending = await erasure.GetPendingAsync(ct);
            context.Response.Headers.CacheControl = "no-store";
            await context.Response.WriteAsJsonAsync(new { Complete = pending.Count == 0, pending }, HttpApi.Json, context.RequestAborted);
        }
        catch (FormatException malformed)
        {
            throw HttpRefusal.BadRequest(malformed.Message);
        }
    }

    private static RequiredPermission DeleteOn(string topic) => new(AccessOperation.Delete, ResourceKind.Topic, topic);

    private KeyStore Erasable(HttpContext context, HttpCaller caller)
    {
        var topic = context.Parameter("topic");
        caller.Demand("DeleteRecords", DeleteOn(topic));
        return node.Metadata.Current.Topic(topic) is null
            ? throw HttpRefusal.NotFound($"There is no topic {topic}. Check its name, and whether `actorbroker trash list` has it.")
            : client.Client.Keys(topic);
    }
}
