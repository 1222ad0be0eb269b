using ActorBroker.Connect;
using ActorBroker.Limits;
using ActorBroker.Messages;
using ActorBroker.Security.Access;
using ActorBroker.Sessions.Authorization;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Node;

/// <summary>Health checks and metrics. They are also served while the node is starting or stopping, and the request limits do not apply to
/// them.</summary>
/// <param name="current">Returns null while the node is starting or stopping.</param>
/// <param name="authorizes">ACLs are on: details need Describe on the cluster.</param>
internal sealed class HealthRoutes(Func<BrokerNode?> current, bool authorizes) : IDisposable
{
    private const int BlockersMax = 100;

    private readonly MetricsPage _metrics = new(BrokerNode.MeterName, ConnectWorker.MeterName, IngestMetrics.MeterName, "System.Runtime");
    private readonly LogRateLimiter _stopWarnings = new(TimeProvider.System, TimeSpan.FromMinutes(1), linesMax: 1);
    private ReplicaHealth? _replicas;

    /// <summary>200 also during a long recovery, which a restart would not shorten.</summary>
    public static Task LiveAsync(HttpContext context) => SendAsync(context, new { status = "live" }, isHealthy: true);

    /// <summary>503 after each start, until the node's replicas are in sync.</summary>
    public async Task ReadyAsync(HttpContext context)
    {
        var node = current();
        var reason = node is null ? null : await ReplicasOf(node).WhyNotReadyAsync();
        await (node is not null && reason is null ? SendAsync(context, new { status = "ready" }, isHealthy: true)
            : node is not null && await ShowsDetailsAsync(node, context)
                ? SendAsync(context, new { status = "not ready", reason }, isHealthy: false)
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
        var found = await ReplicasOf(node).FindStopBlockersAsync(context.RequestAborted);
        var all = found.Where(blocker => !(allowsDowntime && blocker.IsByDesign)).ToArray();
        var status = all.Length == 0 ? "ok to stop" : "not ok to stop";
        var blockers = all.Take(BlockersMax).Select(blocker => new { blocker.Subject, blocker.Reason });
        var showsDetails = await ShowsDetailsAsync(node, context);
        await SendAsync(context, showsDetails ? new { status, count = all.Length, blockers } : new { status }, all.Length == 0);
    }

    /// <summary>Responds when this node may be stopped, or with 503 after <c>wait</c> seconds. It stops nothing itself.</summary>
    public async Task PreStopAsync(HttpContext context)
    {
        if (context.Request.Query.Count != 1 || PreStopHook.ParseWait(context.Request.Query["wait"]) is not { } wait)
        {
            var usage = $"This route needs one parameter, wait, which is a number of seconds from 0 to {PreStopHook.WaitSecondsMax}.";
            await HttpApi.Data.RefuseAsync(context, new HttpRefusal(StatusCodes.Status400BadRequest, usage));
            return;
        }

        // A node that is starting or stopping serves no replica.
        var mayStop = current() is not { } node
            || await new PreStopHook(ReplicasOf(node), () => current() == node, _stopWarnings).WaitAsync(wait, context.RequestAborted);
        await SendAsync(context, new { status = mayStop ? "ok to stop" : "not ok to stop" }, mayStop);
    }

    /// <summary>503 if a partition is offline.</summary>
    public async Task HealthAsync(HttpContext context)
    {
        if (current() is not { } node)
        {
            await NotReadyAsync(context);
            return;
        }
        var health = node.Health();
        await SendAsync(context, await ShowsDetailsAsync(node, context) ? health : new { health.Status }, health.Status == "ok");
    }

    public async Task MetricsAsync(HttpContext context)
    {
        if (authorizes && await RefusalOfAsync(context) is { } refusal)
        {
            await HttpApi.Data.RefuseAsync(context, refusal);
            return;
        }

        using var page = _metrics.Write();
        (context.Response.ContentType, context.Response.ContentLength) = (MetricsPage.ContentType, page.Bytes.Length);
        await context.Response.Body.WriteAsync(page.Bytes, context.RequestAborted);
    }

    public void Dispose() => _metrics.Dispose();

    private static Task NotReadyAsync(HttpContext context) => SendAsync(context, new { status = "not ready" }, isHealthy: false);

    private static Task SendAsync(HttpContext context, object state, bool isHealthy)
    {
        context.Response.StatusCode = isHealthy ? StatusCodes.Status200OK : StatusCodes.Status503ServiceUnavailable;
        return context.Response.WriteAsJsonAsync(state, context.RequestAborted);
    }

    /// <summary>Returns the node's <c>ReplicaHealth</c>. A node that restarts inside its process gets a new one, because its replicas must
    /// catch up again before it is ready.</summary>
    private ReplicaHealth ReplicasOf(BrokerNode node) => _replicas is { } known && known.Node == node ? known : _replicas = new(node);

    private static async Task<(HttpCaller? Caller, HttpRefusal? Refusal)> TryIdentifyAsync(BrokerNode node, HttpContext context)
    {
        try
        {
            return (await HttpAuthentication.IdentifyAsync(node, HttpApi.Data, context), null);
        }
        catch (HttpRefusal refusal)
        {
            return (null, refusal);
        }
    }

    private async Task<bool> ShowsDetailsAsync(BrokerNode node, HttpContext context) =>
        !authorizes || await TryIdentifyAsync(node, context) is { Caller.CanDescribeCluster: true };

    private async Task<HttpRefusal?> RefusalOfAsync(HttpContext context)
    {
        const string Needed = "Metrics require permission to describe the cluster. Send user and password.";
        if (current() is not { } node) return new(StatusCodes.Status401Unauthorized, "Users cannot be verified until the node is ready.");
        return await TryIdentifyAsync(node, context) switch
        {
            (null, var refusal) => refusal,
            { Caller.CanDescribeCluster: true } => null,
            ({ } caller, _) when caller.User != ClientPermissions.Anonymous =>
                caller.Forbid("Metrics", RequiredPermission.OnCluster(AccessOperation.Describe)),
            _ => HttpAuthentication.Reject(
                node, HttpApi.Data, context, StatusCodes.Status401Unauthorized,
                Needed + HttpAuthentication.TokenAdvice(node, HttpApi.Data, context)),
        };
    }
}
