using System.Globalization;
using System.Net;
using System.Text;
using System.Text.Json;
using ActorBroker.Client;

namespace ActorBroker.Streams.Queries;

/// <summary>Answers questions for the tables of a topology by HTTP: of people and other programs (/stores), and of the other members (/partitions, see <see cref="StoreWire"/>).</summary>
internal sealed class StoreEndpoint : IAsyncDisposable
{
    /// <summary>Questions of people that are answered at once. Those of members, by which these are answered, are not counted.</summary>
    private const int AtOnceMax = 100;

    private const int LimitDefault = 100;
    private readonly StreamStores _stores;
    private readonly Topology _topology;
    private readonly HttpListener _listener;
    private readonly CancellationTokenSource _closing = new();
    private readonly Task _accepting;
    private int _asked;

    private StoreEndpoint(StreamStores stores, Topology topology, HttpListener listener, string address)
    {
        (_stores, _topology, _listener, Address) = (stores, topology, listener, address);
        _accepting = AcceptAsync();
    }

    /// <summary>host:port that is listened on.</summary>
    public string Address { get; }

    /// <param name="triesMax">Ports that are tried, one after the other.</param>
    /// <exception cref="InvalidOperationException">None can be used.</exception>
    public static StoreEndpoint Open(StreamStores stores, Topology topology, string host, int port, int triesMax)
    {
        for (var tried = 1; ; tried++, port++)
        {
            var address = string.Create(CultureInfo.InvariantCulture, $"{host}:{port}");
#pragma warning disable RS0030 // serves other programs; tests use TopologyDriver
            var listener = new HttpListener();
#pragma warning restore RS0030
            try
            {
                listener.Prefixes.Add($"http://{(host == "0.0.0.0" ? "*" : host)}:{port}/");
                listener.Start();
                return new StoreEndpoint(stores, topology, listener, address);
            }
            catch (Exception taken) when (taken is HttpListenerException or System.Net.Sockets.SocketException)
            {
                listener.Close();
                if (tried >= triesMax)
                {
                    throw new InvalidOperationException($"Topology {topology.Name} cannot serve queries for its tables on {address}: {taken.Message}", taken);
                }
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        // The loop ends first: HttpListener never completes an accept that begins while it is closing.
        await _closing.CancelAsync().ConfigureAwait(false);
        await _accepting.ConfigureAwait(false);
        _listener.Close();
        _closing.Dispose();
    }

    private async Task AcceptAsync()
    {
        while (_listener.IsListening)
        {
            try
            {
                _ = AnswerAsync(await _listener.GetContextAsync().WaitAsync(_closing.Token).ConfigureAwait(false));
            }
            catch (OperationCanceledException)
            {
                return;
            }
            catch (Exception gone) when (gone is HttpListenerException or ObjectDisposedException or InvalidOperationException)
            {
                // Who has asked, or the listener.
            }
        }
    }

    private async Task AnswerAsync(HttpListenerContext context)
    {
        try
        {
            var (status, type, body) = await AnswerAsync(context.Request).ConfigureAwait(false);
            using var response = context.Response;
            (response.StatusCode, response.ContentType, response.ContentLength64) = ((int)status, type, body.Length);
            await response.OutputStream.WriteAsync(body).ConfigureAwait(false);
        }
        catch (Exception gone) when (gone is HttpListenerException or ObjectDisposedException or InvalidOperationException or IOException)
        {
            // Who has asked, or the listener.
        }
    }

    private async Task<(HttpStatusCode Status, string Type, byte[] Body)> AnswerAsync(HttpListenerRequest request)
    {
        try
        {
            return request.HttpMethod != "GET" ? Say(HttpStatusCode.MethodNotAllowed, "Tables are read-only: use GET. Only the events of their topics change them.")
                : request.Url?.AbsolutePath.Split('/', StringSplitOptions.RemoveEmptyEntries).Select(Uri.UnescapeDataString).ToArray() switch
                {
                    ["stores"] => Json(to => JsonSerializer.Serialize(to, _topology.Tables.Keys)),
                    ["stores", var name] => await TellInTurnAsync(name, request).ConfigureAwait(false),
                    [StoreWire.Path, var name, var partition] => await ReadAsync(name, partition, request).ConfigureAwait(false),
                    _ => Say(HttpStatusCode.NotFound, "There are /stores, /stores/NAME?key=KEY and /stores/NAME?from=KEY&to=KEY&limit=100."),
                };
        }
        catch (Exception failed)
        {
            // Nobody has the partition now; or a record that cannot be read, or has no JSON.
            return Say(failed is BrokerTimeoutException ? HttpStatusCode.ServiceUnavailable : HttpStatusCode.InternalServerError, failed.Message);
        }
    }

    private async Task<(HttpStatusCode, string, byte[])> TellInTurnAsync(string name, HttpListenerRequest request)
    {
        try
        {
            return Interlocked.Increment(ref _asked) > AtOnceMax ? Say(HttpStatusCode.TooManyRequests, $"{AtOnceMax} queries are in progress, the limit: try again.")
                : await TellAsync(name, request).ConfigureAwait(false);
        }
        finally
        {
            Interlocked.Decrement(ref _asked);
        }
    }

    private async Task<(HttpStatusCode, string, byte[])> TellAsync(string name, HttpListenerRequest request)
    {
        if (!_topology.Tables.TryGetValue(name, out var table))
        {
            return Say(HttpStatusCode.NotFound, $"Topology {_topology.Name} has no table '{name}', but {string.Join(", ", _topology.Tables.Keys)}.");
        }

        var (key, from, to, limitText) = (request.QueryString["key"], request.QueryString["from"], request.QueryString["to"], request.QueryString["limit"]);
        var limit = LimitDefault;
        if (limitText is not null && (!int.TryParse(limitText, CultureInfo.InvariantCulture, out limit) || limit is < 1 or > StreamStores.PageMax))
        {
            return Say(HttpStatusCode.BadRequest, $"limit={limitText}: 1 to {StreamStores.PageMax} keys can be fetched at once. Continue from the last one.");
        }

        if (new[] { key, from, to }.FirstOrDefault(text => text is not null && table.KeyOf(text) is null) is { } wrong)
        {
            return Say(HttpStatusCode.BadRequest, $"'{wrong}' is not a key of table '{name}'.");
        }

        if (request.QueryString.AllKeys.FirstOrDefault(name => name is not ("key" or "from" or "to" or "limit")) is { } unknown)
        {
            return Say(HttpStatusCode.BadRequest, $"'{unknown}' is unknown: there are key, from, to and limit.");
        }

        if (from is not null && to is not null && !StreamStores.IsInOrder(table.KeyOf(from)!, table.KeyOf(to)!))
        {
            return Say(HttpStatusCode.BadRequest, StreamStores.OrderRule(from, to));
        }

        if (key is not null)
        {
            var bytes = table.KeyOf(key)!;
            return await _stores.GetAsync(table.Store, bytes, CancellationToken.None).ConfigureAwait(false) is { } value
                ? Json(to => table.Write(to, null, value))
                : Say(HttpStatusCode.NotFound, $"Table '{name}' does not have '{key}'.");
        }

        var found = new List<KeyValuePair<byte[], byte[]>>();
        await foreach (var entry in _stores.ReadAsync(table.Store, from is null ? [] : table.KeyOf(from)!, to is null ? null : StreamStores.After(table.KeyOf(to)!), CancellationToken.None).ConfigureAwait(false))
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

    private async Task<(HttpStatusCode, string, byte[])> ReadAsync(string name, string partition, HttpListenerRequest request) =>
        StoreWire.Read(name, partition, request.QueryString["from"], request.QueryString["end"], request.QueryString["limit"]) is not { } query
            ? Say(HttpStatusCode.BadRequest, "This route is for members of the topology. Use /stores/NAME?key=KEY.")
            : await _stores.ReadHereAsync(query).ConfigureAwait(false) is { } found ? (HttpStatusCode.OK, "application/octet-stream", StoreWire.Write(found))
            : Say(StoreWire.Elsewhere, $"Partition {partition} of '{name}' is not here.");

    private static (HttpStatusCode Status, string Type, byte[] Body) Say(HttpStatusCode status, string text) => (status, "text/plain; charset=utf-8", Encoding.UTF8.GetBytes(text + "\n"));

    private static (HttpStatusCode Status, string Type, byte[] Body) Json(Action<Utf8JsonWriter> write)
    {
        using var bytes = new MemoryStream();
        using (var writer = new Utf8JsonWriter(bytes))
        {
            write(writer);
        }

        return (HttpStatusCode.OK, "application/json", bytes.ToArray());
    }
}
