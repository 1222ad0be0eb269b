extern alias Connect;

using ActorBroker.Messages;
using ActorBroker.Security.Access;
using ActorBroker.Sessions.Authorization;
using Microsoft.AspNetCore.Http;
using Connect::ActorBroker.Connect;

namespace ActorBroker.Node;

/// <summary>Health checks and metrics. They are served from before the node's start until after its stop, and never limited.</summary>
/// <param name="current">Returns null while the node is starting or stopping.</param>
/// <param name="authorizes">ACLs are on: details need Describe on the cluster.</param>
internal sealed class HealthRoutes(Func<BrokerNode?> current, bool authorizes) : IDisposable
{
    private const int ObstaclesMax = 100;

    private readonly MetricsPage _metrics = new(BrokerNode.MeterName, ConnectWorker.MeterName, "System.Runtime");
    private ReplicaHealth? _replicas;

    /// <summary>200 also during a long recovery, which a restart would not shorten.</summary>
    public static Task LiveAsync(HttpContext context) => SendAsync(context, new { status = "live" }, isWell: true);

    /// <summary>503 after each start, until the node's replicas are in sync.</summary>
    public async Task ReadyAsync(HttpContext context)
    {
        var node = current();
        var reason = node is null ? null : await ReplicasOf(node).WhyNotReadyAsync();
        await (node is not null && reason is null ? SendAsync(context, new { status = "ready" }, isWell: true)
            : node is not null && ShowsDetails(node, context) ? SendAsync(context, new { status = "not ready", reason }, isWell: false)
            : NotReadyAsync(context));
    }

    /// <summary>503 if a partition or the metadata quorum would become unavailable without this node.</summary>
    public async Task OkToStopAsync(HttpContext context)
    {
        if (current() is not { } node)
        {
            await NotReadyAsync(context);
            return;
        }

        var query = context.Request.Query;
        if (query.Any(parameter => parameter.Key != "allow-downtime" || (string?)parameter.Value is not ("true" or "false")))
        {
            const string Usage = "This route checks the node that serves it. Its only parameter is allow-downtime, which is true or false.";
            await HttpApi.Data.RefuseAsync(context, new HttpRefusal(StatusCodes.Status400BadRequest, Usage));
            return;
        }

        var allowsDowntime = query["allow-downtime"] == "true";
        var found = await ReplicasOf(node).FindStopObstaclesAsync(context.RequestAborted);
        var all = found.Where(obstacle => !(allowsDowntime && obstacle.IsByDesign)).ToArray();
        var status = all.Length == 0 ? "ok to stop" : "not ok to stop";
        var obstacles = all.Take(ObstaclesMax).Select(obstacle => new { obstacle.Subject, obstacle.Reason });
        await SendAsync(
            context, ShowsDetails(node, context) ? new { status, count = all.Length, obstacles } : new { status }, all.Length == 0);
    }

    /// <summary>503 if a partition is offline.</summary>
    public Task HealthAsync(HttpContext context)
    {
        if (current() is not { } node) return NotReadyAsync(context);
        var health = node.Health();
        return SendAsync(context, ShowsDetails(node, context) ? health : new { health.Status }, health.Status == "ok");
    }

    public async Task MetricsAsync(HttpContext context)
    {
        if (authorizes && RefusalOf(context) is { } refusal)
        {
            await HttpApi.Data.RefuseAsync(context, refusal);
            return;
        }

        using var page = _metrics.Write();
        (context.Response.ContentType, context.Response.ContentLength) = (MetricsPage.ContentType, page.Bytes.Length);
        await context.Response.Body.WriteAsync(page.Bytes, context.RequestAborted);
    }

    public void Dispose() => _metrics.Dispose();

    private static Task NotReadyAsync(HttpContext context) => SendAsync(context, new { status = "not ready" }, isWell: false);

    private static Task SendAsync(HttpContext context, object state, bool isWell)
    {
        context.Response.StatusCode = isWell ? StatusCodes.Status200OK : StatusCodes.Status503ServiceUnavailable;
        return context.Response.WriteAsJsonAsync(state, context.RequestAborted);
    }

    /// <summary>A node that restarts in its process has to catch up again.</summary>
    private ReplicaHealth ReplicasOf(BrokerNode node) => _replicas is { } known && known.Node == node ? known : _replicas = new(node);

    private bool ShowsDetails(BrokerNode node, HttpContext context) =>
        !authorizes || HttpAuthentication.Identify(node, HttpApi.Data, context) is { SeesCluster: true };

    private HttpRefusal? RefusalOf(HttpContext context)
    {
        const string Needed = "Metrics require permission to describe the cluster. Send user and password.";
        if (current() is not { } node) return new(StatusCodes.Status401Unauthorized, "Users cannot be verified until the node is ready.");
        return HttpAuthentication.Identify(node, HttpApi.Data, context) switch
        {
            null => HttpRefusal.WrongAuthentication(),
            { SeesCluster: true } => null,
            var caller when caller.User != ClientPermissions.Anonymous =>
                caller.Forbid("Metrics", RequiredPermission.OnCluster(AccessOperation.Describe)),
            _ => HttpAuthentication.Reject(node, HttpApi.Data, context, StatusCodes.Status401Unauthorized, Needed),
        };
    }
}
