using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Node;

/// <summary>Ends a request to the <see cref="DataRoutes"/>, in the form that clients of schema registries read.</summary>
internal sealed class HttpRefusal(int status, string message) : Exception(message)
{
    /// <summary>Of answers, which people read in terminals.</summary>
    public static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web)
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    };

    /// <summary>After which a request that may pass later is worth sending again.</summary>
    public int RetrySeconds { get; init; } = 1;

    public static HttpRefusal NotReady() => new(StatusCodes.Status503ServiceUnavailable, "The node is starting or stopping. Try again, or use another node.");

    public static HttpRefusal WrongLogin() => new(StatusCodes.Status401Unauthorized, "Wrong user or password.");

    public static HttpRefusal BadRequest(string message) => new(StatusCodes.Status400BadRequest, message);

    public async Task SendAsync(HttpContext context)
    {
        await HealthEndpoint.RefuseAsync(context, status);
        if (status is StatusCodes.Status429TooManyRequests or StatusCodes.Status503ServiceUnavailable) context.Response.Headers.RetryAfter = $"{RetrySeconds}";
        await context.Response.WriteAsJsonAsync(new { error_code = status, Message }, Json, context.RequestAborted);
    }
}
