using System.Text;
using ActorBroker.Security.Access;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.WebUtilities;

namespace ActorBroker.Node;

/// <summary>The Iceberg catalog's OAuth 2 token endpoint. The client ID and secret are a user and password of the cluster.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class CatalogTokenRoute(BrokerNode node, RequestPipeline pipeline)
{
    /// <summary>Errors as in RFC 6749.</summary>
    public static readonly HttpApi Api = new(CatalogRoutes.Name, 8 * ByteSizes.KiB, refusal => new
    {
        error = refusal.Code ?? (refusal.Status == StatusCodes.Status401Unauthorized ? "invalid_client" : "invalid_request"),
        error_description = refusal.Message,
    })
    { Anonymous = AnonymousAccess.Public };

    private const string Exchange = "urn:ietf:params:oauth:grant-type:token-exchange";
    private readonly CatalogTokens _tokens = new(user => node.Clients.Sasl!.Users.SigningKeyOf(user), TimeProvider.System);

    /// <returns>Null if the request has no bearer token, or one for the trusted issuer's validator.</returns>
    /// <exception cref="HttpRefusal">Its token is not valid.</exception>
    public UserIdentity? UserOf(HttpContext context) =>
        HttpAuthentication.BearerToken(context.Request) is { } token && (CatalogTokens.HasForm(token) || node.Clients.Sasl!.Tokens is null)
            ? new UserIdentity(_tokens.UserOf(token) ?? throw InvalidToken(context))
            : null;

    public async Task IssueAsync(HttpContext context, HttpCaller anonymous, CancellationToken ct)
    {
        var form = QueryHelpers.ParseQuery(Encoding.UTF8.GetString(await pipeline.ReadBodyAsync(context, anonymous, ct)));
        var grant = Field("grant_type");
        if (grant is not ("client_credentials" or Exchange))
        {
            const string Remedy = "Use grant_type=client_credentials.";
            throw new HttpRefusal(StatusCodes.Status400BadRequest, Remedy) { Code = "unsupported_grant_type" };
        }

        // Iceberg's Java client renews a token by exchanging it, and adds Basic credentials if it has expired.
        var (name, password) = Field("client_secret") is { } secret
            ? (Field("client_id") ?? "", secret)
            : BasicAuth.Read(context.Request.Headers.Authorization);
        var user = HttpAuthentication.IsUnsecured(node, context) ? anonymous.User
            : name is null && grant == Exchange ? _tokens.UserOf(Field("subject_token")) ?? throw InvalidToken(context)
            : HttpCaller.LogIn(node, Api.Name, name ?? "", password, anonymous.Address, "OAuth").User;
        var token = new
        {
            access_token = _tokens.Issue(user),
            token_type = "bearer",
            expires_in = (int)CatalogTokens.Lifetime.TotalSeconds,
            issued_token_type = "urn:ietf:params:oauth:token-type:access_token",
        };
        await context.Response.WriteAsJsonAsync(token, HttpApi.Json, ct);

        string? Field(string key) => form.GetValueOrDefault(key);
    }

    private HttpRefusal InvalidToken(HttpContext context) => HttpAuthentication.Reject(
        node, Api, context, StatusCodes.Status401Unauthorized, "The token is invalid or has expired. Request a new one.");
}
