using System.Security.Claims;
using ActorBroker.Security.Access;
using ActorBroker.Security.Sasl;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authentication.OpenIdConnect;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Protocols;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;
using Microsoft.IdentityModel.Tokens;

namespace ActorBroker.WebConsole.Http;

/// <summary>Login by OpenID Connect. Microsoft's handler runs the authorization code flow with PKCE, the node's validator judges the ID
/// token, and the result is an ordinary console session.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class SingleSignOn : IDisposable
{
    private const string Scheme = OpenIdConnectDefaults.AuthenticationScheme, Home = "/console/", Method = "OpenID Connect";
    private const int ReturnLengthMax = 1000, ReasonLengthMax = 500;

    /// <summary>Marks a request whose state and cookie show that its browser began the login.</summary>
    private static readonly object Correlated = new();

    private readonly BrokerNode _node;
    private readonly ConsoleSessions _sessions;
    private readonly SingleSignOnSettings _settings;
    private readonly HttpClient _http;
    private readonly ServiceProvider _services;

    public SingleSignOn(BrokerNode node, TokenSettings tokens, ConsoleSessions sessions)
    {
        (_node, _sessions, _settings, _http) = (node, sessions, tokens.Console!, TokenKeySource.CreateClient(tokens));

        // A login in progress is valid on the same nodes as a session.
        var protector = (IDataProtectionProvider?)sessions.Protector ?? new EphemeralDataProtectionProvider();
        var services = new ServiceCollection().AddLogging().AddSingleton(protector);
        services.AddAuthentication().AddOpenIdConnect(options => Configure(options, tokens));
        _services = services.BuildServiceProvider();
    }

    /// <summary>The page to show after the login. Only the console's own pages are accepted.</summary>
    public static string ReturnPathOf(string? wanted) =>
        wanted is { Length: <= ReturnLengthMax } && wanted.StartsWith(Home, StringComparison.Ordinal)
        && !wanted.StartsWith(SingleSignOnSettings.StartPath, StringComparison.OrdinalIgnoreCase)
        && !wanted.AsSpan().ContainsAnyExceptInRange('!', '~') ? wanted : Home;

    /// <summary>Sends the browser to the provider, or takes it back. A failure ends on a page that explains it, never in a
    /// redirect.</summary>
    public async Task ServeAsync(HttpContext context, string address)
    {
        await using var scope = _services.CreateAsyncScope();
        context.RequestServices = scope.ServiceProvider;
        try
        {
            if (await RunHandlerAsync(context) is not { } outcome) return;

            var caller = HttpCaller.LogIn(_node, ConsoleSessions.ClientId, outcome.Verdict, address, Method);
            _sessions.SignOn(context, caller.Identity, _settings.IsHttps);
            context.Response.Redirect(outcome.ReturnPath);
        }
        catch (Refusal refusal)
        {
            await StaticPages.ShowSignOnFailureAsync(context, refusal);
        }
    }

    public void Dispose()
    {
        _services.Dispose();
        _http.Dispose();
    }

    private static Outcome Failure(string why) => new(new TokenVerdict(null, MessageFormat.Shorten(why, ReasonLengthMax)), Home);

    /// <summary>The handler wraps the cause in several layers, which name no remedy.</summary>
    private static string ProviderFailure(Exception cause) => cause switch
    {
        OpenIdConnectProtocolException when cause.Data["error"] is string error =>
            $"the provider answered {error}: {cause.Data["error_description"]}" + error switch
            {
                "invalid_client" or "unauthorized_client" => " (broker.security.oauth.console.client-id and client-secret)",
                "invalid_scope" => " (broker.security.oauth.console.scopes)",
                _ => "",
            },
        OperationCanceledException => "the provider did not respond in time",
        { InnerException: { } inner } => ProviderFailure(inner),
        _ => $"the provider cannot be used (broker.security.oauth.issuer and authorities): {cause.Message}",
    };

    /// <returns>Null if the browser is on its way to the provider.</returns>
    private static async Task<Outcome?> RunHandlerAsync(HttpContext context)
    {
        try
        {
            var handlers = context.RequestServices.GetRequiredService<IAuthenticationHandlerProvider>();
            var handler = (IAuthenticationRequestHandler)(await handlers.GetHandlerAsync(context, Scheme))!;
            if (!await handler.HandleRequestAsync())
            {
                await handler.ChallengeAsync(new AuthenticationProperties { RedirectUri = ReturnPathOf(context.Request.Query["return"]) });
            }

            return context.Features.Get<Outcome>();
        }
        catch (Exception cause) when (!context.RequestAborted.IsCancellationRequested)    // discovery has no exception of its own
        {
            return Failure(ProviderFailure(cause));
        }
    }

    private static Task Finish(HandleRequestContext<RemoteAuthenticationOptions> step, Outcome outcome)
    {
        step.HttpContext.Features.Set(outcome);
        step.HandleResponse();
        return Task.CompletedTask;
    }

    private void Configure(OpenIdConnectOptions options, TokenSettings tokens)
    {
        options.Backchannel = _http;
        options.ConfigurationManager = new ConfigurationManager<OpenIdConnectConfiguration>(
            $"{tokens.Issuer.TrimEnd('/')}/.well-known/openid-configuration", new EndpointReader(),
            new HttpDocumentRetriever(_http) { RequireHttps = !new Uri(tokens.Issuer).IsLoopback });
        (options.ClientId, options.ClientSecret, options.DisableTelemetry) = (_settings.ClientId, _settings.ClientSecret, true);
        (options.CallbackPath, options.SignInScheme) = (SingleSignOnSettings.CallbackPath, nameof(ConsoleSessions));
        options.TokenHandler = new IdTokenHandler(_node.Clients.Sasl!.Tokens!);

        // The browser returns from another site. It sends a lax cookie then, but only with GET.
        (options.ResponseType, options.ResponseMode) = (OpenIdConnectResponseType.Code, OpenIdConnectResponseMode.Query);
        foreach (var cookie in (CookieBuilder[])[options.NonceCookie, options.CorrelationCookie])
        {
            cookie.SameSite = SameSiteMode.Lax;
            cookie.SecurePolicy = _settings.IsHttps ? CookieSecurePolicy.Always : CookieSecurePolicy.None;
        }

        options.Events.OnRedirectToIdentityProvider = async step =>
        {
            // A proxy may have changed the request's scheme and host.
            step.ProtocolMessage.RedirectUri = _settings.Origin + SingleSignOnSettings.CallbackPath;
            var provider = await options.ConfigurationManager!.GetConfigurationAsync(step.HttpContext.RequestAborted);
            step.ProtocolMessage.Scope = string.Join(' ', _settings.ChooseScopes(tokens, provider.ScopesSupported));
        };
        options.Events.OnAuthorizationCodeReceived = step => Task.FromResult(step.HttpContext.Items[Correlated] = true);
        options.Events.OnRemoteFailure = step => Finish(step, Failure(Explain(step)));
        options.Events.OnTicketReceived = step => Finish(
            step, new Outcome(new TokenVerdict((UserIdentity)step.Principal!.Identities.Single().BootstrapContext!), step.ReturnUri!));
    }

    private string Explain(RemoteFailureContext step) => step.Failure switch
    {
        SecurityTokenValidationException refused => refused.Message,
        { } cause when cause is OpenIdConnectProtocolException || step.HttpContext.Items.ContainsKey(Correlated) => ProviderFailure(cause),
        _ => $"node {_node.NodeId} has no login in progress for this browser. A login must begin and end within 15 minutes, "
            + $"at {_settings.Origin}, with cookies on. Behind a load balancer, all nodes need the same broker.http.session-secret",
    };

    private sealed record Outcome(TokenVerdict Verdict, string ReturnPath);

    /// <summary>Fails for a document without endpoints, which would otherwise be cached for hours in place of a good one.</summary>
    private sealed class EndpointReader : IConfigurationRetriever<OpenIdConnectConfiguration>
    {
        public async Task<OpenIdConnectConfiguration> GetConfigurationAsync(
            string address, IDocumentRetriever retriever, CancellationToken cancel) =>
            OpenIdConnectConfiguration.Create(await retriever.GetDocumentAsync(address, cancel))
                is { AuthorizationEndpoint.Length: > 0, TokenEndpoint.Length: > 0 } provider
                ? provider
                : throw new IOException($"{address} names no authorization_endpoint or no token_endpoint");
    }

    /// <summary>Gives ID tokens the same keys and rules as all other tokens. The handler still checks the nonce.</summary>
    private sealed class IdTokenHandler(TokenValidator tokens) : TokenHandler
    {
        public override async Task<TokenValidationResult> ValidateTokenAsync(string token, TokenValidationParameters validationParameters)
        {
            var verdict = await tokens.ValidateIdTokenAsync(token);
            return verdict.User is null ? new() { Exception = new SecurityTokenValidationException(verdict.Refusal) } : new()
            {
                IsValid = true,
                SecurityToken = new JsonWebToken(token),
                ClaimsIdentity = new ClaimsIdentity(Scheme) { BootstrapContext = verdict.User },
            };
        }
    }
}
