using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;
using ActorBroker.MultiNode.Support;
using ActorBroker.Node.Tests;
using static ActorBroker.Ingest.Tests.Support.Bodies;

namespace ActorBroker.Ingest.Tests;

[Trait(Tier.Name, Tier.Integration)]
public sealed class OutageTests
{
    private const string Key = "broker.ingest.write-keys.shop { topic = clicks, bytes-per-second = 1g }", Track = "/v1/track?writeKey=shop";

    [Fact]
    public async Task A_full_disk_gives_a_status_that_is_retried_until_there_is_room()
    {
        const long Size = 100L * ByteSizes.GiB;
        var files = new FailingFiles(isDurable: false) { DiskSpace = (Size, Size / 2) };
        await using var node = await IngestNode.StartAsync(Key, files: files);
        await node.CreateAsync("clicks");
        (await node.PostAsync(Track, Click)).Is(200);

        files.DiskSpace = (Size, 0);
        (await Eventually.GetAsync(() => node.PostAsync(Track, Click), response => response.Status != 200)).Is(503, "Send them again");
        files.DiskSpace = (Size, Size / 2);

        await Eventually.GetAsync(() => node.PostAsync(Track, Click), response => response.Status == 200);
    }

    [Fact]
    public async Task A_node_whose_first_requests_come_all_at_once_stores_them()
    {
        using var terminal = new Terminal();
        var address = IPEndPoint.Parse((await terminal.StartNodesAsync(1, $"{Key}\nbroker.ingest.port = 0"))[0]["ingest"]);
        await terminal.RunAsync("actorbroker topics create clicks");
        var pages = Enumerable.Range(0, 2000).Select(_ => new Socket(SocketType.Stream, ProtocolType.Tcp)).ToList();
        foreach (var page in pages) await page.ConnectAsync(address);
        var request = Encoding.ASCII.GetBytes($"POST {Track} HTTP/1.1\r\nHost: a\r\nContent-Length: {Click.Length}\r\n\r\n{Click}");

        pages.ForEach(page => page.Send(request));
        await Task.WhenAll(pages.Select(page => page.ReceiveAsync(new byte[1]))).WaitAsync(Terminal.TimeLimit);

        pages.ForEach(page => page.Dispose());
        await terminal.ExpectOutputAsync("actorbroker consume clicks | wc -l", "2000");
    }

    [Fact]
    public async Task A_restart_under_load_keeps_every_acknowledged_event_and_drops_none()
    {
        using var terminal = new Terminal();
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        var (kafka, port) = (FreePorts.Take(), FreePorts.Take());
        var config = terminal.Write("broker.hocon", $"{Key}\nbroker {{ kafka.port = {kafka}, ingest.port = {port} }}");
        terminal.Write("client.properties", $"bootstrap.servers=127.0.0.1:{kafka}");
        var (sent, acknowledged, statuses) = (0, new ConcurrentBag<int>(), new ConcurrentDictionary<HttpStatusCode, bool>());

        await StartAsync();
        await terminal.RunAsync("actorbroker topics create clicks");
        await SendUntilAsync(() => acknowledged.Count > 200);
        var stopping = SendUntilAsync(() => terminal.Nodes[0].Lines.Any(line => line.StartsWith("stopped", StringComparison.Ordinal)));
        terminal.Nodes[0].Signal("TERM");
        await stopping;
        Assert.Equal((0, ""), await terminal.Nodes[0].EndAsync());
        var (starting, before) = (StartAsync(), acknowledged.Count);
        await SendUntilAsync(() => acknowledged.Count > before + 200);
        await starting;

        var stored = await terminal.RunAsync("actorbroker consume clicks | grep -oP '(?<=\"messageId\":\")\\d+'");
        Assert.Empty(acknowledged.Select(id => $"{id}").Except(stored.Split('\n')));
        Assert.Empty(statuses.Keys.Except([HttpStatusCode.OK, HttpStatusCode.ServiceUnavailable]));
        Assert.DoesNotContain(terminal.Nodes.SelectMany(node => node.Lines), line => line.Contains("ERROR", StringComparison.Ordinal));

        Task StartAsync()
        {
            terminal.Nodes.Add(NodeProcess.Start("--config", config, "--data", terminal.PathOf("data"), "--akka-port", "0"));
            return terminal.Nodes[^1].ReadyAsync();
        }

        Task SendUntilAsync(Func<bool> isDone) => Task.WhenAll(Enumerable.Range(0, 16).Select(_ => Eventually.TrueAsync(async () =>
        {
            var id = Interlocked.Increment(ref sent);
            try
            {
                using var body = new StringContent($$"""{"event":"e","messageId":{{id}}}""");
                using var response = await http.PostAsync($"http://127.0.0.1:{port}{Track}", body);
                statuses[response.StatusCode] = true;
                if (response.IsSuccessStatusCode) acknowledged.Add(id);
            }
            catch (HttpRequestException)
            {
                // SDKs retry while the port is closed.
            }

            return isDone();
        })));
    }
}
