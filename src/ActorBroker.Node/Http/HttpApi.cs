using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using ActorBroker.Security.Access;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Node;

/// <summary>Which requests without credentials an API serves.</summary>
internal enum AnonymousAccess
{
    /// <summary>Serves anonymous requests only if the first Kafka listener would, so that opening the HTTP port for metrics does not expose
    /// the topics.</summary>
    AsKafka,

    /// <summary>As <see cref="AsKafka"/>, but by default only from the node's own machine.</summary>
    Console,

    /// <summary>All; credentials are ignored. For the routes that issue tokens.</summary>
    Public,
}

/// <summary>What differs between the APIs on the HTTP port. <see cref="RequestPipeline"/> does the rest for all of them.</summary>
/// <param name="Name">The client id in the audit log. Each name has its own request limit.</param>
/// <param name="ErrorBody">The JSON error that the API's clients expect.</param>
internal sealed record HttpApi(string Name, int BodyBytesMax, Func<HttpRefusal, object> ErrorBody)
{
    private const string BearerChallenge = "Bearer realm=\"ActorBroker\", error=\"invalid_token\"";

    /// <summary>Escapes little, because responses are read in terminals.</summary>
    public static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web)
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    };

    /// <summary>Records, schemas and metrics, with errors in the schema registry's format.</summary>
    public static readonly HttpApi Data = new("http", ByteSizes.MiB, refusal => new { error_code = refusal.Status, refusal.Message });

    public AnonymousAccess Anonymous { get; init; }

    /// <summary>Returns the user of the request's session cookie, or of a token that this API issued; otherwise null.</summary>
    public Func<HttpContext, UserIdentity?> SessionUser { get; init; } = _ => null;

    /// <summary>The WWW-Authenticate header of a 401 response.</summary>
    public Func<HttpRequest, string> Challenge { get; init; } = _ => HttpServer.BasicChallenge;

    public async Task RefuseAsync(HttpContext context, HttpRefusal refusal)
    {
        var response = context.Response;
        if (response.HasStarted)
        {
            // A response in JSON lines reports its failure in the last line.
            await response.WriteAsync(JsonSerializer.Serialize(new { Problem = ErrorBody(refusal) }, Json) + "\n", context.RequestAborted);
            return;
        }

        (response.StatusCode, response.Headers.XContentTypeOptions) = (refusal.Status, "nosniff");
        if (refusal.Status is StatusCodes.Status429TooManyRequests or StatusCodes.Status503ServiceUnavailable)
        {
            response.Headers.RetryAfter = $"{refusal.RetrySeconds}";
        }
        else if (refusal.Status == StatusCodes.Status401Unauthorized)
        {
            response.Headers.WWWAuthenticate =
                HttpAuthentication.BearerToken(context.Request) is null ? Challenge(context.Request) : BearerChallenge;
            await Task.Delay(HttpServer.ChallengeDelay, TimeProvider.System, context.RequestAborted);
        }

        await response.WriteAsJsonAsync(ErrorBody(refusal), Json, context.RequestAborted);
    }
}
