using System.Globalization;
using System.Text.Json;
using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Objects;
using ActorBroker.Sessions.Authorization;
using ActorBroker.Tables.Catalogs;
using ActorBroker.Topics;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using static Microsoft.AspNetCore.Http.StatusCodes;

namespace ActorBroker.Node;

/// <summary>A read-only Iceberg REST catalog. Listing a table needs Describe on its topic, and loading it Read.</summary>
/// <remarks>Thread-safe.</remarks>
/// <param name="group">The worker group that writes the tables.</param>
internal sealed class CatalogRoutes(BrokerNode node, InternalClient client, RequestPipeline pipeline, string group)
{
    public const string Name = "iceberg";

    public static readonly HttpApi Api = new(Name, ByteSizes.MiB, refusal => new
    {
        error = new { refusal.Message, type = refusal.Code ?? ErrorTypeOf(refusal.Status), code = refusal.Status },
    });

    private const string Namespace = "/namespaces/{namespace}", Table = Namespace + "/tables/{table}";
    private const int MetadataBytesMax = 16 * ByteSizes.MiB;
    private RequestDelegate? _router;

    private TableLocator Locator => new(client.Client, group);

    private IObjectStore Store => node.Bucket.Store;

    public Task ServeAsync(HttpContext context) =>
        LazyInitializer.EnsureInitialized(ref _router, () => HttpServer.Router(Map))(context);

    private static string ErrorTypeOf(int status) => status switch
    {
        Status401Unauthorized => "NotAuthorizedException",
        Status403Forbidden => "ForbiddenException",
        Status404NotFound => "NotFoundException",
        Status429TooManyRequests or Status503ServiceUnavailable => "ServiceUnavailableException",
        < Status500InternalServerError => "BadRequestException",
        _ => "ServiceFailureException",
    };

    private static Task SendAsync(HttpContext context, object body, CancellationToken ct) =>
        context.Response.WriteAsJsonAsync(body, HttpApi.Json, ct);

    private static Task NoContentAsync(HttpContext context, HttpCaller caller, CancellationToken ct)
    {
        context.Response.StatusCode = Status204NoContent;
        return Task.CompletedTask;
    }

    private static Task ListNamespacesAsync(HttpContext context, HttpCaller caller, CancellationToken ct)
    {
        var parent = context.Request.Query["parent"].ToString();
        if (parent.Length > 0) CheckNamespace(parent);
        string[][] namespaces = parent.Length > 0 ? [] : [[TableLocator.Namespace]];
        return SendAsync(context, new { namespaces }, ct);
    }

    private static Task LoadNamespaceAsync(HttpContext context, HttpCaller caller, CancellationToken ct) =>
        SendAsync(context, new { @namespace = (string[])[TableLocator.Namespace], properties = new { } }, ct);

    private static Task RefuseOtherAsync(HttpContext context, HttpCaller caller, CancellationToken ct) =>
        throw (context.Request.Method is "GET" or "HEAD"
            ? HttpRefusal.NotFound($"There is no such route. /{Name}/v1/config lists them.")
            : new HttpRefusal(Status403Forbidden, "This catalog is read-only. Tables change only through their topics."));

    private static void CheckNamespace(string name, string error = "NoSuchNamespaceException")
    {
        if (name == TableLocator.Namespace) return;
        var message = $"There is no namespace {TopicNames.Shorten(name)}. All tables are in {TableLocator.Namespace}.";
        throw new HttpRefusal(Status404NotFound, message) { Code = error };
    }

    private static HttpRefusal NoTable(string name) =>
        new(Status404NotFound, $"There is no table {TopicNames.Shorten(name)}. A topic gets one with table.enable=true.")
        {
            Code = "NoSuchTableException",
        };

    private static long Number(HttpContext context, string name, long max) =>
        long.TryParse(context.Request.Query[name], NumberStyles.None, CultureInfo.InvariantCulture, out var value) && value <= max
            ? value
            : throw HttpRefusal.BadRequest($"The parameter {name} must be a number from 0 to {max}.");

    private void Map(IEndpointRouteBuilder all)
    {
        (string Method, string Path, ApiHandler Handle)[] standard =
        [
            ("GET", "/namespaces", ListNamespacesAsync),
            ("GET", Namespace, LoadNamespaceAsync),
            ("HEAD", Namespace, NoContentAsync),
            ("GET", Namespace + "/tables", ListTablesAsync),
            ("GET", Table, LoadTableAsync),
            ("HEAD", Table, CheckTableAsync),
            ("POST", Table + "/metrics", NoContentAsync),    // Java clients report each scan, and warn if that fails
        ];
        var endpoints = standard.Select(route => $"{route.Method} /v1/{{prefix}}{route.Path}");
        var config = new { defaults = StorageConfig(), overrides = new { }, endpoints };
        var (routes, tokens) = (all.MapGroup($"/{Name}/v1"), new CatalogTokenRoute(node, pipeline));
        var api = Api with { SessionUser = tokens.UserOf };
        Array.ForEach(standard, route => routes.MapMethods(route.Path, [route.Method], Serve(route.Handle)));
        routes.MapGet("/config", Serve((context, _, ct) => SendAsync(context, config, ct)));
        routes.MapGet(Table + "/file", Serve(ReadFileAsync));
        routes.MapGet(Table + "/losses", Serve(ListLossesAsync));
        routes.MapPost("/oauth/tokens", context => pipeline.ServeAsync(context, CatalogTokenRoute.Api, tokens.IssueAsync));
        all.Map("/{**rest}", Serve(RefuseOtherAsync));

        RequestDelegate Serve(ApiHandler handle) => context => pipeline.ServeAsync(context, api, async (_, caller, ct) =>
        {
            // Clients look for a metadata table, such as orders.snapshots, only after NoSuchTableException.
            if (context.GetRouteValue("table") is not null) CheckNamespace(context.Parameter("namespace"), "NoSuchTableException");
            else if (context.GetRouteValue("namespace") is not null) CheckNamespace(context.Parameter("namespace"));
            try
            {
                await handle(context, caller, ct);
            }
            catch (ObjectStoreException failed)
            {
                throw new HttpRefusal(Status503ServiceUnavailable, $"The table cannot be read from the object store: {failed.Message}");
            }
        });
    }

    private async Task ListTablesAsync(HttpContext context, HttpCaller caller, CancellationToken ct)
    {
        var topics = node.Metadata.Current.Topics.Values.Where(topic => caller.CanDescribeTopic(topic.Name));
        var names = await Locator.ListAsync(topics.Select(topic => (topic.Name, topic.Id)), ct);
        var identifiers = names.Order(StringComparer.Ordinal).Select(name => new { @namespace = (string[])[TableLocator.Namespace], name });
        await SendAsync(context, new { identifiers }, ct);
    }

    private async Task CheckTableAsync(HttpContext context, HttpCaller caller, CancellationToken ct)
    {
        await LocateAsync(TopicOf(context, caller, AccessOperation.Describe), ct);
        context.Response.StatusCode = Status204NoContent;
    }

    private async Task LoadTableAsync(HttpContext context, HttpCaller caller, CancellationToken ct)
    {
        var topic = TopicOf(context, caller, AccessOperation.Read);
        var url = await LocateAsync(topic, ct);
        var name = ObjectOf(topic, url) ?? throw new HttpRefusal(
            Status503ServiceUnavailable, $"The table is at {url}, outside this node's broker.object-store.url, {Store.EngineLocation}.");
        using var metadata = JsonDocument.Parse(await Store.ReadAllAsync(name, MetadataBytesMax, ct));
        Dictionary<string, object> table = new() { ["metadata-location"] = url, ["metadata"] = metadata, ["config"] = new { } };
        await SendAsync(context, table, ct);
    }

    /// <summary>Not part of Iceberg's API: lets <c>actorbroker query</c> read a table without credentials for the bucket.</summary>
    private async Task ReadFileAsync(HttpContext context, HttpCaller caller, CancellationToken ct)
    {
        var name = ObjectOf(TopicOf(context, caller, AccessOperation.Read), context.Request.Query["url"].ToString())
            ?? throw HttpRefusal.BadRequest("The parameter url must be the URL of a file of this table.");
        var (position, length) = (Number(context, "position", 1L << 40), (int)Number(context, "length", TableLocator.ReadBytesMax));
        using var buffer = BatchLease.Rent(length);
        int count;
        try
        {
            count = await Store.ReadAsync(name, position, buffer.Bytes, ct);
        }
        catch (ObjectStoreException missing) when (missing.Error == ObjectStoreError.NotFound)
        {
            throw new HttpRefusal(Status404NotFound, missing.Message) { Code = TableLocator.NoSuchFile };
        }

        (context.Response.ContentType, context.Response.ContentLength) = ("application/octet-stream", count);
        await context.Response.Body.WriteAsync(buffer.Bytes[..count], ct);
    }

    /// <summary>Not part of Iceberg's API: tells <c>actorbroker query</c> whether the table is known to differ from its topic.</summary>
    private async Task ListLossesAsync(HttpContext context, HttpCaller caller, CancellationToken ct)
    {
        var topic = TopicOf(context, caller, AccessOperation.Read);
        await SendAsync(context, new { losses = await Locator.LossesAsync(topic.Name, topic.Id, ct) }, ct);
    }

    /// <summary>Checks the ACL first, so that the response does not reveal whether a forbidden topic exists.</summary>
    private TopicImage TopicOf(HttpContext context, HttpCaller caller, AccessOperation operation)
    {
        var (image, name) = (node.Metadata.Current, context.Parameter("table"));
        if (image.Topic(name) is null) name = TableLocator.TopicFor(name, image.Topics.Keys.Where(caller.CanDescribeTopic)) ?? name;
        if (TopicNames.Validate(name) is not null) throw NoTable(name);
        caller.Demand("LoadTable", new RequiredPermission(operation, ResourceKind.Topic, name));
        return image.Topic(name) ?? throw NoTable(name);
    }

    private async Task<string> LocateAsync(TopicImage topic, CancellationToken ct) =>
        await Locator.FindAsync(topic.Name, topic.Id, ct) ?? throw NoTable(topic.Name);

    /// <returns>Null unless the URL is inside the folder of the topic's table.</returns>
    private string? ObjectOf(TopicImage topic, string url) =>
        Store.NameOf(url) is { } name && name.StartsWith(TableLocator.FolderOf(topic.Name, topic.Id), StringComparison.Ordinal)
        && TableLocator.IsObjectName(name) ? name : null;

    /// <summary>Tells engines where the bucket is. The node's credentials are never passed on: they reach every topic's data.</summary>
    private Dictionary<string, string> StorageConfig()
    {
        Dictionary<string, string> config = [];
        if (!Store.Location.StartsWith("s3:", StringComparison.Ordinal)) return config;
        var options = node.Bucket.Options;
        if (((node.Bucket.Unfenced as CloudObjectStore)?.Region ?? options.Region) is { } region) config["client.region"] = region;
        var isPathStyle = options.AddressingStyle == ObjectStoreOptions.VirtualHosted ? "false" : "true";
        if (options.Endpoint is { } endpoint) (config["s3.endpoint"], config["s3.path-style-access"]) = (endpoint, isPathStyle);
        return config;
    }
}
