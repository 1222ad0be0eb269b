using System.Reflection;
using System.Text.Json.Nodes;
using ActorBroker.WebConsole.Http;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.OpenApi;

namespace ActorBroker.WebConsole.Api;

/// <summary>The body of an error response.</summary>
internal sealed record Problem(int Status, string Message);

/// <summary>Turns the routes into endpoint metadata, from which ASP.NET Core generates the OpenAPI 3.1 document.</summary>
internal static class OpenApi
{
    private const string Json = "application/json", Document = "v1", Scheme = "user", TokenScheme = "token";

    public static string Version { get; } =
        typeof(OpenApi).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()!.InformationalVersion.Split('+')[0];

    /// <summary>Uses an application that is never started, so that the node's own server need not load the generator.</summary>
    public static async Task<JsonObject> DescribeAsync(IEnumerable<Route> routes)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore();
        builder.Services.AddRoutingCore().ConfigureHttpJsonOptions(json => ApiJson.Configure(json.SerializerOptions))
            .AddOpenApi(Document, Configure);
        await using var app = builder.Build();
        foreach (var route in routes)
        {
            Describe(app.MapMethods(route.Path, [route.Method], () => { }), route);
        }

        app.UseRouting().UseEndpoints(_ => { });
        var document = await app.Services.GetRequiredKeyedService<IOpenApiDocumentProvider>(Document).GetOpenApiDocumentAsync();
        return JsonNode.Parse(await document.SerializeAsJsonAsync(OpenApiSpecVersion.OpenApi3_1))!.AsObject();
    }

    private static void Configure(OpenApiOptions options)
    {
        options.AddDocumentTransformer(AddHeader).AddSchemaTransformer(MakeNullableOptional);
        options.CreateSchemaReferenceId = info =>
            info.Type.GetCustomAttribute<SchemaNameAttribute>()?.Name ?? OpenApiOptions.CreateDefaultSchemaReferenceId(info);
    }

    private static void Describe(RouteHandlerBuilder endpoint, Route route)
    {
        var placeholders = route.Parameters.ToDictionary(name => name, name => $"{{{name}}}");
        endpoint.WithName(route.Name).WithSummary(route.Summary).WithTags(route.Path.Split('/')[0])
            .WithDescription(route.IsPublic ? "Needs no authentication."
                : route.Permissions.Length == 0 ? "Results are filtered by the caller's permissions."
                : $"Needs: {string.Join("; ", route.Permissions.Select(right => right.Resolve(placeholders)))}.")
            .Produces(route.Response is null ? 204 : 200, route.Response, route.IsStreamed ? ApiJson.LinesType : null)
            .Produces<Problem>(400);
        if (route.Request is { } request) endpoint.Accepts(request, Json);
        endpoint.AddOpenApiOperationTransformer((operation, _, _) =>
        {
            operation.Parameters =
            [
                .. route.Parameters.Select(name => Of(new(name, "Escaped, or a tilde and the name in base64url."), ParameterLocation.Path)),
                .. route.Query.Select(parameter => Of(parameter, ParameterLocation.Query)),
            ];

            // Endpoint metadata cannot declare the response for every other status.
            var responses = operation.Responses!;
            responses.Remove("400", out var failure);
            (responses["default"], failure!.Description) = (failure!, "The request failed.");
            if (route.IsStreamed) responses["200"].Description = "One object per line. A last line {\"problem\": …} reports a failure.";
            return Task.CompletedTask;
        });
    }

    private static OpenApiParameter Of(Parameter parameter, ParameterLocation location) => new()
    {
        Name = parameter.Name,
        In = location,
        Required = location == ParameterLocation.Path,
        Description = parameter.Description,
        Schema = new OpenApiSchema { Type = Enum.Parse<JsonSchemaType>(parameter.Type, ignoreCase: true) },
    };

    private static Task AddHeader(OpenApiDocument document, OpenApiDocumentTransformerContext context, CancellationToken ct)
    {
        document.Info = new OpenApiInfo
        {
            Title = "ActorBroker",
            Version = Version,
            Description = "The web console's API. Lists are filtered by the caller's permissions. Responses omit null properties.",
        };
        document.Servers = [new OpenApiServer { Url = RouteTable.Root.TrimEnd('/') }];
        document.AddComponent<IOpenApiSecurityScheme>(
            Scheme, new OpenApiSecurityScheme { Type = SecuritySchemeType.Http, Scheme = "basic" });
        document.AddComponent<IOpenApiSecurityScheme>(
            TokenScheme, new OpenApiSecurityScheme { Type = SecuritySchemeType.Http, Scheme = "bearer", BearerFormat = "JWT" });
        document.Security =
        [
            new() { [new OpenApiSecuritySchemeReference(Scheme, document)] = [] },
            new() { [new OpenApiSecuritySchemeReference(TokenScheme, document)] = [] },
            [],
        ];
        return Task.CompletedTask;
    }

    /// <summary>Responses omit null properties.</summary>
    private static Task MakeNullableOptional(OpenApiSchema schema, OpenApiSchemaTransformerContext context, CancellationToken ct)
    {
        schema.Required?.ExceptWith(context.JsonTypeInfo.Properties.Where(each => each.IsGetNullable).Select(each => each.Name));
        return Task.CompletedTask;
    }
}
