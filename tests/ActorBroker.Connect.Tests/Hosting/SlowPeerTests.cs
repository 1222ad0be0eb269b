using System.Net;
using System.Net.Sockets;
using System.Text;
using ActorBroker.Node.Tests;

namespace ActorBroker.Connect.Tests.Hosting;

/// <summary>A server or an HTTP client that stalls in the middle of a message does not stop the node from serving others.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class SlowPeerTests
{
    private const int PoolThreads = 8;
    private static readonly string[] Arguments = ["--data", "{folder}/data", "--kafka-port", "0", "--akka-port", "0", "--http-port", "0"];

    /// <summary>The node gets one socket thread and a bounded thread pool, so code that blocks those threads hangs the node instead of only
    /// slowing it down.</summary>
    [Fact]
    public async Task Node_serves_clients_while_the_servers_of_all_connectors_and_the_trace_exporter_stall()
    {
        await using StalledServer s3 = new(StalledServer.Http), poll = new(StalledServer.Http), webhook = new(StalledServer.Http),
            search = new(StalledServer.Http), traces = new(StalledServer.Http), cdc = new(StalledServer.Postgres),
            sql = new(StalledServer.Postgres), kafka = new(StalledServer.Kafka);
        var secretKey = TestSecrets.ReferenceTo("key");
        using var node = NodeProcess.StartIn(
            Directory.CreateTempSubdirectory("actorbroker-node-").FullName,
            [
                ("DOTNET_SYSTEM_NET_SOCKETS_THREAD_COUNT", "1"), ("DOTNET_PROCESSOR_COUNT", "2"),
                ("DOTNET_ThreadPool_ForceMaxWorkerThreads", $"{PoolThreads}"), ("AWS_EC2_METADATA_DISABLED", "true"),
            ],
            [.. Arguments, "--set", $"broker.traces.endpoint=http://{traces.Address}", "--set", "broker.traces.protocol=http"]);
        var ready = await node.ReadyAsync();
        await using var harness = new ConnectHarness(ready["kafka"]);
        using var http = new HttpClient { BaseAddress = new($"http://{ready["http"]}"), Timeout = ConnectHarness.TimeLimit };
        using var record = new StringContent("""{"id":1}""");
        const string Traced = "/topics/orders?key=1&header=traceparent:00-01000000000000000100000000000000-b7ad6b7169203331-01";
        (await http.PostAsync(new Uri(Traced, UriKind.Relative), record)).EnsureSuccessStatusCode();
        await traces.BeginResponsesAsync();

        await harness.CreateAsync("poll", "http-poll", $"from=http://{poll.Address}", "topic=polled");
        await harness.CreateAsync("webhook", "http", $"to=http://{webhook.Address}", "topics=orders");
        await harness.CreateAsync("search", "opensearch", $"to=http://{search.Address}", "topics=orders");
        await harness.CreateAsync("cdc", "postgres", $"from=Host={cdc.Address};Username=me;SSL Mode=Disable", "tables=orders");
        await harness.CreateAsync("sql", "sql", $"to=Host={sql.Address};Username=me;SSL Mode=Disable", "topics=orders");
        await harness.CreateAsync("mirror", "mirror", $"from={kafka.Address}");
        await Task.WhenAll(new[] { poll, webhook, search, cdc, sql, kafka }.Select(server => server.BeginResponsesAsync()));
        string[] lake =
        [
            "to=s3://lake", $"endpoint=http://{s3.Address}", "region=us-east-1", "access-key=id", "topics=orders",
            $"secret-key={secretKey}",
        ];
        await Task.WhenAll(Enumerable.Range(0, PoolThreads).Select(number => harness.CreateAsync($"lake-{number}", "lake", lake)));
        await s3.BeginResponsesAsync(PoolThreads);

        await harness.ProduceAsync("probe", ("key", "value")).WaitAsync(ConnectHarness.TimeLimit);
        Assert.Single(await harness.ReadAsync("probe", 1));
        Assert.Equal(HttpStatusCode.OK, (await http.GetAsync(new Uri("/health/ready", UriKind.Relative))).StatusCode);
    }

    [Fact]
    public async Task Unfinished_bodies_of_one_address_do_not_take_all_request_slots_of_an_unsecured_node()
    {
        using var node = NodeProcess.Start(Arguments);
        var address = IPEndPoint.Parse((await node.ReadyAsync())["http"]);
        var head = "POST /topics/t HTTP/1.1\r\nHost: localhost\r\nContent-Length: 20000\r\n\r\n";
        var clients = Enumerable.Range(0, 49).Select(_ => new TcpClient(address.AddressFamily)).ToList();
        try
        {
            var first = await Task.WhenAny(clients.Select(async client =>
            {
                await client.ConnectAsync(address);
                await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes(head + new string('x', 10_000)));
                using var response = new StreamReader(client.GetStream());
                return await response.ReadLineAsync();
            })).WaitAsync(ConnectHarness.TimeLimit);

            Assert.Equal("HTTP/1.1 429 Too Many Requests", await first);
        }
        finally
        {
            clients.ForEach(client => client.Dispose());
        }
    }
}
