using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using ActorBroker.Client;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Response = (System.Net.HttpStatusCode Status, string Type, byte[] Body);

namespace ActorBroker.Streams.Queries;

/// <summary>The HTTP port for interactive queries: /stores for clients, and /partitions (<see cref="StoreWire"/>) for instances.</summary>
internal sealed class StoreEndpoint : IAsyncDisposable
{
    /// <summary>The limit on concurrent client queries. Requests forwarded between instances are not counted.</summary>
    private const int ConcurrentQueriesMax = 100;

    private const int LimitDefault = 100;

    /// <summary>Keys are part of the URL. A request between instances has two of them, in hexadecimal.</summary>
    private const int RequestLineBytesMax = 64 * 1024;

    private readonly StreamStores _stores;
    private readonly Topology _topology;
    private readonly WebApplication _web;
    private readonly RequestDelegate _router;
    private int _activeQueries;

    private StoreEndpoint(StreamStores stores, Topology topology, string host, IPEndPoint local)
    {
        (_stores, _topology, Address) = (stores, topology, string.Create(CultureInfo.InvariantCulture, $"{host}:{local.Port}"));
        IsLoopback = IPAddress.IsLoopback(local.Address);
        if (stores.Credential is null && !IsLoopback)
        {
            throw new InvalidOperationException(
                $"Topology {topology.Name} would serve its tables to anyone who reaches {Address}: set the same "
                    + $"{nameof(StreamStores)}.{nameof(StreamStores.Credential)} on all instances, or listen on 127.0.0.1.");
        }

        _web = HttpServer.Create(server =>
        {
            server.Limits.MaxRequestLineSize = RequestLineBytesMax;
            server.Listen(local);
        });
        _router = HttpServer.Router(Map);
        _web.Run(ServeAsync);
    }

    /// <summary>The host:port that it listens on.</summary>
    public string Address { get; }

    private bool IsLoopback { get; }

    /// <param name="triesMax">The number of consecutive ports to try.</param>
    /// <exception cref="InvalidOperationException">None of the ports can be bound, or the host needs a credential.</exception>
    public static async Task<StoreEndpoint> OpenAsync(StreamStores stores, Topology topology, string host, int port, int triesMax)
    {
        for (var tried = 1; ; tried++, port++)
        {
            StoreEndpoint? endpoint = null;
            try
            {
                endpoint = new StoreEndpoint(stores, topology, host, new IPEndPoint(await ResolveAsync(host).ConfigureAwait(false), port));
                await endpoint._web.StartAsync().ConfigureAwait(false);
                return endpoint;
            }
            catch (Exception failed) when (failed is IOException or SocketException)
            {
                if (endpoint is not null) await endpoint._web.DisposeAsync().ConfigureAwait(false);

                // Kestrel reports a port in use as an IOException. For any other error, trying the next port would not help.
                if (tried >= triesMax || failed is SocketException)
                {
                    throw new InvalidOperationException(
                        $"Topology {topology.Name} cannot serve queries for its tables on {host}:{port}: {failed.Message}", failed);
                }
            }
        }
    }

    /// <summary>Aborts the requests in progress.</summary>
    public async ValueTask DisposeAsync()
    {
        await _web.StopAsync(new CancellationToken(canceled: true)).ConfigureAwait(false);
        await _web.DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>Resolves the host here, because Kestrel would listen on all interfaces if it were given a host name.</summary>
    private static async Task<IPAddress> ResolveAsync(string host) => host is "*" or "+" ? IPAddress.Any
        : IPAddress.TryParse(host, out var address) ? address
        : (await Dns.GetHostAddressesAsync(host).ConfigureAwait(false))[0];

    private static Task SendAsync(HttpContext context, Response result)
    {
        var response = context.Response;
        (response.StatusCode, response.ContentType, response.ContentLength) = ((int)result.Status, result.Type, result.Body.Length);
        response.Headers.XContentTypeOptions = "nosniff";
        return response.Body.WriteAsync(result.Body, context.RequestAborted).AsTask();
    }

    private static RequestDelegate Sending(Func<HttpContext, Task<Response>> result) =>
        async context => await SendAsync(context, await result(context).ConfigureAwait(false)).ConfigureAwait(false);

    private static string? Query(HttpRequest request, string name) => request.Query[name];

    private void Map(IEndpointRouteBuilder routes)
    {
        routes.MapGet("/stores", context => SendAsync(context, Json(to => JsonSerializer.Serialize(to, _topology.Tables.Keys))));
        routes.MapGet("/stores/{name}", Sending(context => QueryWithinLimitAsync(context.Parameter("name"), context.Request)));
        routes.MapGet(
            $"/{StoreWire.Path}/{{name}}/{{partition}}",
            Sending(context => ReadAsync(context.Parameter("name"), context.Parameter("partition"), context.Request)));
        routes.Map("/{**rest}", context => SendAsync(context, HttpMethods.IsGet(context.Request.Method)
            ? PlainText(HttpStatusCode.NotFound, "The routes are /stores, /stores/NAME?key=KEY and /stores/NAME?from=KEY&to=KEY&limit=100.")
            : PlainText(HttpStatusCode.MethodNotAllowed, "Tables are read-only: use GET. Only the events of their topics change them.")));
    }

    private async Task ServeAsync(HttpContext context)
    {
        try
        {
            var isOwnName = Address.Equals(context.Request.Headers.Host.ToString(), StringComparison.OrdinalIgnoreCase);
            if (HttpServer.IsCrossSite(context.Request, IsLoopback && !isOwnName))
            {
                await SendAsync(context, PlainText(HttpStatusCode.Forbidden, HttpServer.CrossSiteMessage)).ConfigureAwait(false);
            }
            else if (_stores.Credential is null && !HttpServer.IsLocal(context))
            {
                var why = $"Without {nameof(StreamStores)}.{nameof(StreamStores.Credential)}, this port refuses forwarded requests.";
                await SendAsync(context, PlainText(HttpStatusCode.Forbidden, why)).ConfigureAwait(false);
            }
            else if (!IsAuthenticated(context.Request))
            {
                context.Response.Headers.WWWAuthenticate = HttpServer.BasicChallenge;
                await Task.Delay(HttpServer.ChallengeDelay, TimeProvider.System, context.RequestAborted).ConfigureAwait(false);
                await SendAsync(context, PlainText(HttpStatusCode.Unauthorized, "Wrong or missing user or password.")).ConfigureAwait(
                    false);
            }
            else
            {
                await _router(context).ConfigureAwait(false);
            }
        }
        catch (Exception failed) when (!context.Response.HasStarted)
        {
            // The partition has no owner now, or a record cannot be read or written as JSON.
            var status = failed is BrokerTimeoutException ? HttpStatusCode.ServiceUnavailable : HttpStatusCode.InternalServerError;
            await SendAsync(context, PlainText(status, failed.Message)).ConfigureAwait(false);
        }
    }

    private bool IsAuthenticated(HttpRequest request)
    {
        var (user, password) = BasicAuth.Read(request.Headers.Authorization);
        return _stores.Credential is not { } expected
            || (user == expected.UserName & CryptographicOperations.FixedTimeEquals(Hash(password), Hash(expected.Password)));

        static byte[] Hash(string text) => SHA256.HashData(Encoding.UTF8.GetBytes(text));
    }

    private async Task<Response> QueryWithinLimitAsync(string name, HttpRequest request)
    {
        try
        {
            if (Interlocked.Increment(ref _activeQueries) > ConcurrentQueriesMax)
            {
                return PlainText(HttpStatusCode.TooManyRequests, $"{ConcurrentQueriesMax} queries are in progress, the limit: try again.");
            }

            return await QueryAsync(name, request).ConfigureAwait(false);
        }
        finally
        {
            Interlocked.Decrement(ref _activeQueries);
        }
    }

    private async Task<Response> QueryAsync(string name, HttpRequest request)
    {
        if (!_topology.Tables.TryGetValue(name, out var table))
        {
            return PlainText(
                HttpStatusCode.NotFound,
                $"Topology {_topology.Name} has no table '{name}'. Its tables are: {string.Join(", ", _topology.Tables.Keys)}.");
        }

        var (key, from, to, limitText) = (Query(request, "key"), Query(request, "from"), Query(request, "to"), Query(request, "limit"));
        var limit = LimitDefault;
        if (limitText is not null
            && (!int.TryParse(limitText, CultureInfo.InvariantCulture, out limit) || limit is < 1 or > StreamStores.PageMax))
        {
            return PlainText(
                HttpStatusCode.BadRequest,
                $"limit={limitText}: 1 to {StreamStores.PageMax} keys can be fetched at once. Continue from the last one.");
        }

        if (new[] { key, from, to }.FirstOrDefault(text => text is not null && table.KeyOf(text) is null) is { } wrong)
        {
            return PlainText(HttpStatusCode.BadRequest, $"'{wrong}' is not a key of table '{name}'.");
        }

        if (request.Query.Keys.FirstOrDefault(name => name is not ("key" or "from" or "to" or "limit")) is { } unknown)
        {
            return PlainText(HttpStatusCode.BadRequest, $"'{unknown}' is not a parameter: use key, from, to or limit.");
        }

        if (from is not null && to is not null && !StreamStores.IsInOrder(table.KeyOf(from)!, table.KeyOf(to)!))
        {
            return PlainText(HttpStatusCode.BadRequest, StreamStores.OrderRule(from, to));
        }

        if (key is not null)
        {
            var bytes = table.KeyOf(key)!;
            return await _stores.GetAsync(table.Store, bytes, request.HttpContext.RequestAborted).ConfigureAwait(false) is { } value
                ? Json(to => table.Write(to, null, value))
                : PlainText(HttpStatusCode.NotFound, $"Table '{name}' does not have '{key}'.");
        }

        var found = new List<KeyValuePair<byte[], byte[]>>();
        var first = from is null ? [] : table.KeyOf(from)!;
        var end = to is null ? null : StreamStores.After(table.KeyOf(to)!);
        await foreach (var entry in _stores.ReadAsync(table.Store, first, end, request.HttpContext.RequestAborted).ConfigureAwait(false))
        {
            found.Add(entry);
            if (found.Count == limit)
            {
                break;
            }
        }

        return Json(writer =>
        {
            writer.WriteStartArray();
            found.ForEach(entry => table.Write(writer, entry.Key, entry.Value));
            writer.WriteEndArray();
        });
    }

    private async Task<Response> ReadAsync(string name, string partition, HttpRequest request) =>
        StoreWire.Read(name, partition, Query(request, "from"), Query(request, "end"), Query(request, "limit")) is not { } query
            ? PlainText(HttpStatusCode.BadRequest, "This route is for members of the topology. Use /stores/NAME?key=KEY.")
            : await _stores.ReadLocalAsync(query).ConfigureAwait(false) is { } found
            ? (HttpStatusCode.OK, "application/octet-stream", StoreWire.Write(found))
            : PlainText(StoreWire.NotOwner, $"Partition {partition} of '{name}' is not here.");

    private static Response PlainText(HttpStatusCode status, string text) =>
        (status, "text/plain; charset=utf-8", Encoding.UTF8.GetBytes(text + "\n"));

    private static Response Json(Action<Utf8JsonWriter> write)
    {
        using var bytes = new MemoryStream();
        using (var writer = new Utf8JsonWriter(bytes))
        {
            write(writer);
        }

        return (HttpStatusCode.OK, "application/json", bytes.ToArray());
    }
}
