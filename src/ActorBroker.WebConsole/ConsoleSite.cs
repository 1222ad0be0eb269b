using ActorBroker.Client;
using ActorBroker.Limits;
using ActorBroker.WebConsole.Api;
using ActorBroker.WebConsole.Http;
using Akka.Configuration;
using Akka.Event;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace ActorBroker.WebConsole;

/// <summary>The door of the web console: its pages, and the JSON interface behind them. Each request is let in, checked against the rights of its route, and
/// taken down if it changes something, here and nowhere else.</summary>
/// <remarks>Any thread.</remarks>
internal sealed class ConsoleSite(ConsoleHost host) : IAsyncDisposable
{
    private const int BodyBytesMax = 2 * ByteSizes.MiB;
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan WrongPasswordDelay = TimeSpan.FromMilliseconds(100);
    private readonly StaticPages _pages = new();
    private readonly Turns _requests = new("requests", max: 64, userMax: 16);
    private readonly FailedChanges _failures = new(host.Clock);
    private readonly ConsoleServices _services = new(host);

    /// <summary>Pages hold no data, and are for everybody.</summary>
    public Task ShowPageAsync(HttpContext context) => _pages.AnswerAsync(context);

    public async Task AnswerAsync(HttpContext context)
    {
        context.Response.Headers.XContentTypeOptions = "nosniff";
        context.Response.Headers.CacheControl = "no-store";

        // Before any refusal: the server passes over a body that nobody has read, but cuts the connection at one above its limit.
        context.Features.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>().MaxRequestBodySize = BodyBytesMax;
        try
        {
            await ServeAsync(context);
        }
        catch (Exception cause) when (!context.RequestAborted.IsCancellationRequested)
        {
            await RefuseAsync(context, RefusalOf(cause));
        }
    }

    public ValueTask DisposeAsync() => _services.DisposeAsync();

    private async Task ServeAsync(HttpContext context)
    {
        var (route, names) = RouteTable.Find(context);
        var caller = route.IsPublic ? _services.Logins.Nobody(context) : _services.Logins.Admit(context);
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(_services.End, route.IsChange ? default : context.RequestAborted);
        patience.CancelAfter(Patience);

        var call = new Call(context, names, caller, _services, route.Name, patience.Token);
        foreach (var right in route.Rights)
        {
            call.Demand(right.NeedOf(names));
        }

        // Who is not known yet takes nothing from the users.
        using var turn = (route.IsPublic ? _services.Logins.Turns : _requests).Take(route.IsPublic ? caller.Address : caller.BoundUser);
        await (route.IsChange ? ChangeAsync(route, call) : route.AnswerAsync(call));
    }

    /// <summary>The caller's name is taken down first: the node's own client does the work, and the node may end during it.</summary>
    private async Task ChangeAsync(Route route, Call call)
    {
        if (host.Node.Clients.Audit is not null && call.Caller.BoundUser is { } user && _failures.AreTooMany(user))
        {
            call.Caller.Audit(route.Name, call.Context.Request.Path, FailedChanges.Refusal);
            throw new Refusal(StatusCodes.Status429TooManyRequests, FailedChanges.Refusal);
        }

        try
        {
            call.Audit();
            await route.AnswerAsync(call);
            call.Audit("done");
        }
        catch (Exception cause)
        {
            _failures.Add(call.Caller.User);
            if (cause is not Refusal { Status: StatusCodes.Status403Forbidden })
            {
                call.Audit(cause is Refusal or BrokerException { IsRetriable: false } and not (BrokerTimeoutException or ClientClosedException)
                    ? $"failed: {cause.Message}"
                    : "it is not known whether it was done");
            }

            throw;
        }
        finally
        {
            _services.Sampler.Expire();
        }
    }

    private async Task RefuseAsync(HttpContext context, Refusal refusal)
    {
        var problem = new Problem(refusal.Status, refusal.Message);
        if (context.Response.HasStarted)
        {
            await ApiJson.WriteLineAsync(context, new { Problem = problem });
            return;
        }

        context.Response.StatusCode = refusal.Status;
        if (refusal.Status is StatusCodes.Status429TooManyRequests or StatusCodes.Status503ServiceUnavailable) context.Response.Headers.RetryAfter = "1";
        if (refusal.Status == StatusCodes.Status401Unauthorized)
        {
            // At "Basic" a browser would open a dialog of its own over the page for logins.
            context.Response.Headers.WWWAuthenticate = context.Request.Headers.ContainsKey(Logins.PageHeader) ? "Cookie" : "Basic realm=\"ActorBroker\", charset=\"UTF-8\"";
            await Task.Delay(WrongPasswordDelay, host.Clock, context.RequestAborted);
        }

        await context.Response.WriteAsJsonAsync(problem, ApiJson.Options, context.RequestAborted);
    }

    private Refusal RefusalOf(Exception cause)
    {
        switch (cause)
        {
            case Refusal refusal:
                return refusal;
            case BadHttpRequestException wrong:
                return new(wrong.StatusCode, wrong.Message);
            case ObjectDisposedException or ClientClosedException:
                return new(StatusCodes.Status503ServiceUnavailable, "The node is stopping. Try again, or use another node.");
            case OperationCanceledException:
                return new(StatusCodes.Status503ServiceUnavailable, $"No answer within {Patience.TotalSeconds} s, or the node is stopping. A change may have been made.");
            case BrokerException refused:
                return Refusal.Of(refused);
            case ConfigurationException:
                return new(StatusCodes.Status500InternalServerError, $"The node's own client cannot be created: {cause.Message}");
            default:
                host.Node.System.Log.Error(cause, "The console has failed at a request");
                return new(StatusCodes.Status500InternalServerError, "This is a defect of the console. The node's log says more.");
        }
    }
}
