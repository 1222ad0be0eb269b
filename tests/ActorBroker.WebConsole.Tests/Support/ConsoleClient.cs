using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace ActorBroker.WebConsole.Tests.Support;

/// <summary>A client of the console's JSON API.</summary>
internal sealed class ConsoleClient : IDisposable
{
    /// <param name="user">Null for no authentication.</param>
    public ConsoleClient(string address, string? user = null, string password = TestCluster.Password, SocketsHttpHandler? handler = null)
    {
        Http = new HttpClient(
            handler ?? new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false })
        { BaseAddress = new Uri($"{address}/api/v1/") };
        if (user is null) return;
        Http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue(
            "Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{password}")));
    }

    public HttpClient Http { get; }

    /// <summary>Connects to a server from a loopback address, whatever the URL's host is.</summary>
    public static SocketsHttpHandler HandlerFrom(string address, IPEndPoint server) => new()
    {
        UseProxy = false,
        AllowAutoRedirect = false,
        ConnectCallback = async (_, ct) =>
        {
            var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            socket.Bind(new IPEndPoint(IPAddress.Parse(address), 0));
            await socket.ConnectAsync(server, ct);
            return new NetworkStream(socket, ownsSocket: true);
        },
    };

    /// <param name="body">A string is sent as it is, as JSON.</param>
    public async Task<(HttpStatusCode Status, string Text)> TryAsync(string method, string route, object? body = null)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), route)
        {
            Content = body is null ? null : body is string json ? new StringContent(json, Encoding.UTF8, "application/json")
                : JsonContent.Create(body, options: JsonSerializerOptions.Web),
        };
        using var response = await Http.SendAsync(request);
        return (response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    /// <summary>Asserts that the request succeeds, and returns the lines of the response.</summary>
    public async Task<JsonNode[]> SendAsync(string method, string route, object? body = null)
    {
        var (status, text) = await TryAsync(method, route, body);
        Assert.True((int)status < 300, $"{method} {route}: {status} {text}");
        return [.. text.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => JsonNode.Parse(line)!)];
    }

    public async Task<JsonNode> GetAsync(string route) => (await SendAsync("GET", route))[0];

    public async Task<(JsonNode[] Records, JsonNode End)> SearchAsync(string topic, object query)
    {
        var lines = await SendAsync("POST", $"topics/{topic}/search", query);
        return ([.. lines.Select(line => line["record"]).OfType<JsonNode>()], lines[^1]["end"]
            ?? throw new InvalidOperationException($"It has ended with {lines[^1]}"));
    }

    /// <summary>The values that a search finds, with all its continuations.</summary>
    public async Task<(List<string> Values, int Searches)> FindAllAsync(string topic, object query)
    {
        var (values, searches) = (new List<string>(), 0);
        for (var next = query; next is not null; searches++)
        {
            var (records, end) = await SearchAsync(topic, next);
            values.AddRange(records.Select(record => $"{record["value"]?["text"]}"));
            next = end["next"];
        }

        return (values, searches);
    }

    public void Dispose() => Http.Dispose();
}
