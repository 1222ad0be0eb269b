using ActorBroker.Client;
using ActorBroker.Security.Access;
using ActorBroker.WebConsole.Http;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.WebConsole;

/// <summary>The web console's entry point. The node routes and authenticates a request; this class checks the caller's ACLs and audits
/// changes.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class ConsoleApp(ConsoleHost host) : IAsyncDisposable
{
    private readonly StaticPages _pages = new();
    private readonly FailedChanges _failures = new(host.Clock);
    private readonly ConsoleServices _services = new(host);

    /// <summary>Pages hold no data, so they need no authentication.</summary>
    public Task ShowPageAsync(HttpContext context) => _pages.ServeAsync(context);

    /// <inheritdoc cref="ConsoleSessions.UserOf"/>
    public UserIdentity? UserOf(HttpContext context) => _services.Sessions.UserOf(context);

    /// <inheritdoc cref="SingleSignOn.ServeAsync"/>
    public Task SignOnAsync(HttpContext context, HttpCaller caller) => _services.SingleSignOn.ServeAsync(context, caller.Address);

    public ValueTask DisposeAsync() => _services.DisposeAsync();

    public async Task ServeAsync(HttpContext context, Route route, HttpCaller caller, CancellationToken ct)
    {
        var names = route.NamesIn(context.Request);
        var disconnect = route.IsChange ? default : context.RequestAborted;
        using var end = CancellationTokenSource.CreateLinkedTokenSource(ct, _services.End, disconnect);
        var call = new ApiCall(context, names, caller, _services, route.Name, end.Token);
        foreach (var permission in route.Permissions)
        {
            call.Demand(permission.Resolve(names));
        }

        await (route.IsChange ? ChangeAsync(route, call) : route.HandleAsync(call));
    }

    /// <summary>Audits the change before it is made, because the broker sees only the node's client and not the caller, and because the
    /// node may stop during the change.</summary>
    private async Task ChangeAsync(Route route, ApiCall call)
    {
        if (host.Node.Clients.Audit is not null && call.Caller.RateLimitedUser is { } user && _failures.AreTooMany(user))
        {
            call.Caller.Audit(route.Name, call.Context.Request.Path, FailedChanges.Refusal);
            throw new Refusal(StatusCodes.Status429TooManyRequests, FailedChanges.Refusal);
        }

        try
        {
            call.Audit();
            await route.HandleAsync(call);
            call.Audit("done");
        }
        catch (Exception cause)
        {
            _failures.Add(call.Caller.User);
            if (cause is not Refusal { Status: StatusCodes.Status403Forbidden })
            {
                call.Audit(
                    cause is Refusal or BrokerException { IsRetriable: false } and not (BrokerTimeoutException or ClientClosedException)
                    ? $"failed: {(cause as Refusal)?.Code ?? cause.Message}"
                    : "it is not known whether it was done");
            }

            throw;
        }
        finally
        {
            _services.Sampler.Expire();
            _services.Health.Expire();
        }
    }
}
