using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.WebConsole.Http;

/// <summary>The API's JSON options. Responses omit nulls, and requests with unknown or missing fields are rejected.</summary>
internal static class ApiJson
{
    /// <summary>The content type of streamed responses: one object per line.</summary>
    public const string LinesType = "application/x-ndjson";

    public static readonly JsonSerializerOptions Options = Configure(new JsonSerializerOptions { Converters = { new UtcTimes() } });

    public static JsonSerializerOptions Configure(JsonSerializerOptions options)
    {
        options.PropertyNamingPolicy = JsonNamingPolicy.CamelCase;
        options.NumberHandling = JsonNumberHandling.Strict;
        options.DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull;
        options.UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow;
        options.RespectNullableAnnotations = true;
        options.RespectRequiredConstructorParameters = true;
        options.TypeInfoResolver = new DefaultJsonTypeInfoResolver();
        options.Converters.Add(new JsonStringEnumConverter(JsonNamingPolicy.KebabCaseLower, allowIntegerValues: false));
        return options;
    }

    public static async Task WriteLineAsync<T>(HttpContext context, T line)
    {
        byte[] bytes = [.. JsonSerializer.SerializeToUtf8Bytes(line, Options), (byte)'\n'];
        await context.Response.Body.WriteAsync(bytes, context.RequestAborted);
    }
}
