using System.Net;
using System.Text.RegularExpressions;
using ActorBroker.WebConsole.Api;
using ActorBroker.WebConsole.Tests.Api;

namespace ActorBroker.WebConsole.Tests.Authorization;

/// <summary>Every route of the HTTP port, with who may use it.</summary>
/// <param name="trashEntry">The entry of the topic <c>hidden-deleted</c>.</param>
/// <param name="schemaGuid">The GUID of schema 1, whose subject is <c>hidden-value</c>.</param>
internal sealed class HttpCases(string trashEntry, string schemaGuid)
{
    private const string Key = "/topics/{topic}/keys/{key}", Subject = "/subjects/{subject}", Version = Subject + "/versions/{version}";
    private const string Namespace = "/iceberg/v1/namespaces/{namespace}", Table = Namespace + "/tables/{table}";
    private const string NoRoute = "it only says that there is no such route";

    public IEnumerable<HttpCase> All => [.. Node, .. Registry, .. Catalog, .. Console];

    private IEnumerable<HttpCase> Node =>
    [
        Case("GET /health", new Filtered(Secret: "partitions")) with { IsProbe = true },
        Case("GET /health/ok-to-stop", new Filtered(Secret: "blockers")) with { IsProbe = true },
        .. Cases(new Public("probes have no credentials, and get a status"), "GET /health/live", "GET /health/ready"),
        Case("GET /health/pre-stop", new Public("a pod's hook has no credentials")) with { Path = "/health/pre-stop?wait=0" },
        Case("GET /metrics", new Needs("Describe Cluster")),
        .. Cases(new Needs("Write Topic t"), "POST /topics/{topic}", $"PUT {Key}", $"DELETE {Key}"),
        .. Cases(new Needs("Read Topic t"), $"GET {Key}", $"GET {Key}/history"),
        .. Cases(new Needs("Delete Topic t"), $"POST {Key}/erase", "GET /topics/{topic}/erasures/{id}"),
        .. Cases(new Public(NoRoute), "* /{**rest}", "* /api/{**rest}"),
        .. Cases(new AnyUser(NoRoute), "* /topics/{**rest}", "* /iceberg/{**rest}", "* /subjects/{**rest}", "* /schemas/{**rest}",
            "* /config/{**rest}", "* /compatibility/{**rest}", "* /mode/{**rest}", "* /associations/{**rest}"),
    ];

    private IEnumerable<HttpCase> Registry =>
    [
        .. Cases(new Filtered(), "GET /schemas", "GET /subjects"),
        .. Cases(new AnyUser("these settings reveal no schema, nor whether a subject has one"),
            "GET /schemas/types", "GET /config", "GET /mode", "GET /mode/{subject}"),
        .. Cases(new Needs("Describe Topic hidden"), "GET /schemas/ids/{id}", "GET /schemas/ids/{id}/schema",
            "GET /schemas/ids/{id}/subjects", "GET /schemas/ids/{id}/versions", "GET /schemas/guids/{id}", "GET /schemas/guids/{id}/ids")
            .Select(each => each with { Refusal = HttpStatusCode.NotFound }),
        .. Cases(new Needs("Describe Topic t"), $"GET {Subject}/versions", $"GET {Version}", $"GET {Version}/schema",
            $"GET {Version}/referencedby", $"POST {Subject}", $"POST /compatibility{Subject}/versions", $"POST /compatibility{Version}",
            "GET /config/{subject}"),
        Case($"POST {Subject}/versions", new Needs("Write Topic t")),
        .. Cases(new Needs("Delete Topic t"), $"DELETE {Version}", $"DELETE {Subject}"),
        .. Cases(new Needs("AlterConfigs Cluster"), "PUT /config", "DELETE /config", "PUT /mode", "DELETE /mode"),
        .. Cases(new Needs("AlterConfigs Topic t"),
            "PUT /config/{subject}", "DELETE /config/{subject}", "PUT /mode/{subject}", "DELETE /mode/{subject}"),
    ];

    private IEnumerable<HttpCase> Catalog =>
    [
        Case("POST /iceberg/v1/oauth/tokens", new Public("its body has the credentials")),
        .. Cases(new AnyUser("every engine needs the bucket's address and the one namespace"),
            "GET /iceberg/v1/config", "GET /iceberg/v1/namespaces", $"GET {Namespace}", $"HEAD {Namespace}"),
        Case($"POST {Table}/metrics", new AnyUser("the report is discarded")),
        Case($"GET {Namespace}/tables", new AnyUser("it is filtered, which RestCatalogTests checks on a node with tables")),
        Case($"HEAD {Table}", new Needs("Describe Topic t")),
        .. Cases(new Needs("Read Topic t"), $"GET {Table}", $"GET {Table}/file", $"GET {Table}/losses"),
    ];

    private IEnumerable<HttpCase> Console =>
    [
        .. Cases(new Public("it holds no data of the cluster"), "GET /", "GET /console/{**rest}", "GET /api/v1/openapi.json"),
        .. Cases(new Public("it is a step of logging in or out"), "GET /api/v1/login", "DELETE /api/v1/session"),
        .. Cases(new Public("the identity provider authenticates the user"), "GET /console/login", "GET /console/login/callback")
            .Select(each => each with { HandlerText = "Single sign-on failed" }),
        Case("POST /api/v1/session", new Public("its body has the credentials")) with
        {
            Body = $$"""{"user": "{{TestCluster.Administrator}}", "password": "{{TestCluster.Password}}"}""",
        },
        Case("GET /api/v1/session", new AnyUser("it describes the caller")),
        .. PermissionsTests.Lists.Except(["session"]).Select(list => Case($"GET /api/v1/{list}", new Filtered("Describe Cluster"))),
        .. from step in PermissionsTests.RouteCases
           join route in RouteTable.All on step.Route equals route.Name
           select new HttpCase($"{route.Method} {RouteTable.Root}{route.Path}", step.Path, step.Body, new Needs(step.Permissions)),
        Case("POST /api/v1/trash/{entry}/restore",
            new Needs("Read Topic hidden-deleted, Create Topic t, Write Topic t, AlterConfigs Topic t")) with
        {
            Body = """{"topic": "t"}""",
        },
        Case("DELETE /api/v1/trash/{entry}", new Needs("Delete Topic hidden-deleted")),
    ];

    private IEnumerable<HttpCase> Cases(Access access, params string[] routes) => routes.Select(route => Case(route, access));

    private HttpCase Case(string route, Access access)
    {
        var path = Regex.Replace(route.Split(' ')[1], @"\{(.+?)\}", parameter => parameter.Groups[1].Value switch
        {
            "topic" or "table" => "t",
            "subject" => "t-value",
            "namespace" => "default",
            "entry" => trashEntry,
            "**rest" => "no/such/route",
            _ => route.Contains("/guids/", StringComparison.Ordinal) ? schemaGuid : "1",
        });
        return new(route, path, route.Split(' ')[0] is "POST" or "PUT" ? "{}" : null, access);
    }
}
