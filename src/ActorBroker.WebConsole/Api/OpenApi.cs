using System.ComponentModel;
using System.Reflection;
using System.Text.Json.Nodes;
using System.Text.Json.Schema;
using ActorBroker.WebConsole.Http;

namespace ActorBroker.WebConsole.Api;

/// <summary>The routes as OpenAPI 3.1 describes them, made of their table and of the types that they take and give.</summary>
internal static class OpenApi
{
    private const string Json = "application/json";
    private static readonly JsonSchemaExporterOptions Exporting = new() { TreatNullObliviousAsNonNullable = true, TransformSchemaNode = Described };

    public static string Version { get; } = typeof(OpenApi).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()!.InformationalVersion.Split('+')[0];

    public static JsonObject Describe(IEnumerable<Route> routes)
    {
        var (paths, schemas) = (new JsonObject(), new JsonObject());
        foreach (var route in routes)
        {
            (paths[$"/{route.Path}"] ??= new JsonObject())[route.Method.ToLowerInvariant()] = Operation(route, schemas);
        }

        return new JsonObject
        {
            ["openapi"] = "3.1.0",
            ["info"] = new JsonObject
            {
                ["title"] = "ActorBroker",
                ["version"] = Version,
                ["description"] = "The web console's API. Lists are filtered by the caller's permissions. Responses omit null properties.",
            },
            ["servers"] = new JsonArray(new JsonObject { ["url"] = RouteTable.Root.TrimEnd('/') }),
            ["security"] = new JsonArray(new JsonObject { ["user"] = new JsonArray() }, new JsonObject()),
            ["paths"] = paths,
            ["components"] = new JsonObject
            {
                ["securitySchemes"] = new JsonObject { ["user"] = new JsonObject { ["type"] = "http", ["scheme"] = "basic" } },
                ["schemas"] = schemas,
            },
        };
    }

    private static JsonObject Operation(Route route, JsonObject schemas)
    {
        var names = route.Path.Split('/').Where(segment => segment[0] == '{').ToDictionary(segment => segment[1..^1]);
        var done = new JsonObject
        {
            ["description"] = route.IsStreamed
                ? "One object per line, streamed. A last line {\"problem\": …} reports a failure."
                : "Done.",
        };
        if (route.Answer is { } answer) done["content"] = Content(route.IsStreamed ? ApiJson.LinesType : Json, answer, schemas);
        var operation = new JsonObject
        {
            ["operationId"] = route.Name,
            ["summary"] = route.Summary,
            ["description"] = route.IsPublic ? "Needs no authentication."
                : route.Rights.Length == 0 ? "Results are filtered by the caller's permissions."
                : $"Needs: {string.Join("; ", route.Rights.Select(right => right.NeedOf(names)))}.",
            ["parameters"] = new JsonArray(
            [
                .. names.Keys.Select(name => ParameterOf(new Parameter(name, "Escaped, or a tilde and the name in base64url."), "path")),
                .. route.Query.Select(parameter => ParameterOf(parameter, "query")),
            ]),
            ["responses"] = new JsonObject
            {
                [route.Answer is null ? "204" : "200"] = done,
                ["default"] =
                    new JsonObject { ["description"] = "The request failed.", ["content"] = Content(Json, typeof(Problem), schemas) },
            },
        };
        if (route.Request is { } request) operation["requestBody"] = new JsonObject { ["required"] = true, ["content"] = Content(Json, request, schemas) };
        return operation;
    }

    private static JsonObject ParameterOf(Parameter parameter, string place) => new()
    {
        ["name"] = parameter.Name,
        ["in"] = place,
        ["required"] = place == "path",
        ["description"] = parameter.Description,
        ["schema"] = new JsonObject { ["type"] = parameter.Type },
    };

    private static JsonObject Content(string mediaType, Type type, JsonObject schemas)
    {
        var name = NameOf(type);
        var place = $"#/components/schemas/{name}";
        schemas[name] ??= type == typeof(JsonObject) ? new JsonObject { ["type"] = "object" } : Moved(ApiJson.Options.GetJsonSchemaAsNode(type, Exporting), place);
        return new JsonObject { [mediaType] = new JsonObject { ["schema"] = new JsonObject { ["$ref"] = place } } };
    }

    private static string NameOf(Type type) =>
        type.IsArray ? $"ListOf{NameOf(type.GetElementType()!)}"
        : type.IsGenericType ? $"{type.Name.Split('`')[0]}Of{string.Concat(type.GenericTypeArguments.Select(NameOf))}"
        : type.Name;

    /// <summary>References within a schema begin at its root, which is somewhere in the document now.</summary>
    private static JsonNode Moved(JsonNode schema, string place)
    {
        if (schema is JsonObject members)
        {
            if (members["$ref"] is JsonValue reference) members["$ref"] = place + reference.GetValue<string>()[1..];
            foreach (var member in members.Select(each => each.Value).OfType<JsonObject>()) Moved(member, place);
        }

        return schema;
    }

    /// <summary>What may be null is left out of answers, and so is not required.</summary>
    private static JsonNode Described(JsonSchemaExporterContext context, JsonNode schema)
    {
        if (schema is not JsonObject members) return schema;
        if (context.PropertyInfo?.AttributeProvider?.GetCustomAttributes(typeof(DescriptionAttribute), inherit: false) is [DescriptionAttribute text])
        {
            members["description"] = text.Description;
        }

        var optional = context.TypeInfo.Properties.Where(property => property.IsGetNullable).Select(property => property.Name).ToHashSet();
        (members["required"] as JsonArray)?.RemoveAll(name => optional.Contains(name!.GetValue<string>()));
        return members;
    }
}
