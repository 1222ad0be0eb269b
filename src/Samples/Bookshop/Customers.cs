using System.Text.Json;
using ActorBroker.Client;

namespace ActorBroker.Samples.Bookshop;

/// <summary>Generates the input. Each customer logs in, which the web site reports over HTTP, and places an order, which is only a database
/// row. The checkout time is produced as a metric.</summary>
internal sealed class Customers(Database database, IReadOnlyList<NodeProcess> nodes, BrokerClient client) : IAsyncDisposable
{
    private const int PostsMax = 20;
    private static readonly string[] Titles =
        ["The Log of the Sea", "Actors in Winter", "A Quorum of Crows", "The Last Offset", "Letters to the Sea"];
    private static readonly string[] Countries = ["Iceland", "Chile", "Kenya"];

    private readonly HttpClient _web = new();
    private readonly Producer<string, Metric> _metrics = client.CreateProducer<string, Metric>(
        new() { ValueSerializer = Serializers.Json<Metric>() });

    /// <param name="id">Starts at 1.</param>
    public static Order OrderOf(int id) =>
        new(id, $"visit-{id}", Titles[id % Titles.Length], Countries[id % Countries.Length], 5.99m + (id * 7 % 40));

    /// <summary>Some customers pay with a stolen card.</summary>
    public static bool IsFraudster(Order order) => order.Id % 37 == 0;

    public async Task BuyAsync(Order order, CancellationToken ct)
    {
        var startedAt = TimeProvider.System.GetTimestamp();
        await LogInAsync(order, ct);
        await database.ExecuteAsync(
            "INSERT INTO orders VALUES ($1, $2, $3, $4, $5)", [order.Id, order.Visit, order.Title, order.Country, order.Total], ct);
        var took = (int)TimeProvider.System.GetElapsedTime(startedAt).TotalMilliseconds;
        await _metrics.SendAsync(new(Names.Metrics, order.Visit, new Metric("checkout.ms", order.Id, took)), ct);
    }

    public async ValueTask DisposeAsync()
    {
        _web.Dispose();
        await _metrics.DisposeAsync();
    }

    /// <summary>Posts the login to any node. If a response is lost, the retry may store it twice.</summary>
    private async Task LogInAsync(Order order, CancellationToken ct)
    {
        var visitorAuthentication = new Authentication(IsFraudster(order) ? "Atlantis" : order.Country);
        for (var post = 1; ; post++)
        {
            try
            {
                var address = new Uri(nodes[(order.Id + post) % nodes.Count].Http, $"topics/{Names.Authentications}?key={order.Visit}");
                using var response = await _web.PostAsJsonAsync(address, visitorAuthentication, JsonSerializerOptions.Default, ct);
                response.EnsureSuccessStatusCode();
                return;
            }
            catch (HttpRequestException) when (post < PostsMax)
            {
                // That node is down or still starting, so try the next one.
            }
        }
    }
}
