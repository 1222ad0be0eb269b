using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using System.Text;
using ActorBroker.MultiNode.Support;

namespace ActorBroker.Node.Tests;

/// <summary>The node program as an operator starts it.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class NodeProgramTests
{
    [Theory]
    [InlineData("TERM")]
    [InlineData("INT")]
    public async Task Node_reports_readiness_and_stops_cleanly_on_a_signal(string signal)
    {
        using var node = NodeProcess.Start(
            "--data", "{folder}/data", "--kafka-port", "0", "--akka-port", "0", "--http-port", "0", "--node-id", "7");

        var ready = await node.ReadyAsync();
        Assert.Equal("7", ready["node"]);
        using var http = new HttpClient();
        var health = await http.GetStringAsync(new Uri($"http://{ready["http"]}/health"));
        Assert.Contains("\"ok\"", health, StringComparison.Ordinal);
        Assert.Contains(ready["kafka"], health, StringComparison.Ordinal);
        Assert.NotEqual(true, node.HasLoaded("OpenTelemetry"));    // tracing is off
        Assert.NotEqual(true, node.HasLoaded("System.Configuration.ConfigurationManager"));    // no App.config is read
        Assert.NotEqual(true, node.HasLoaded("ActorBroker.Client.dll"));    // no connector runs

        node.Signal(signal);
        Assert.Equal((0, ""), await node.EndAsync());
    }

    [Fact]
    public async Task A_mistyped_argument_is_reported_in_one_line()
    {
        using var node = NodeProcess.Start("--kafka-prot", "9092");

        var (code, errors) = await node.EndAsync();

        Assert.Equal(1, code);
        Assert.Contains("'--kafka-prot'", errors, StringComparison.Ordinal);
        Assert.Single(errors.Trim().Split('\n'));
        Assert.Empty(node.Lines);
    }

    [Fact]
    public async Task Graceful_joins_and_leaves_are_logged_briefly_and_a_killed_node_is_detected()
    {
        const string Plain = "^([0-9-]{10}T[0-9:.]{12}Z INFO  [a-z]+ {2,}[A-Z]|ready node=|stopped node=)";
        var (first, second) = (FreePorts.Take(), FreePorts.Take());
        // Node 2 keeps its data across restarts: it may be a voter by the time it leaves, and node 1 alone is then no majority.
        using var kept = new Folder();
        NodeProcess Start(int id, int port) => NodeProcess.Start(
            "--data", Path.Combine(kept.Path, $"node-{id}"), "--node-id", $"{id}", "--kafka-port", "0", "--http-port", "-1", "--akka-port",
            $"{port}",
            "--seed", $"akka.tcp://ActorBroker@127.0.0.1:{first}", "--seed", $"akka.tcp://ActorBroker@127.0.0.1:{second}");
        using var one = Start(1, first);
        await one.AwaitLineAsync($"Waiting for a node of the cluster: 127.0.0.1:{second}");
        await one.AwaitLineAsync("ready ");

        using (var two = Start(2, second))
        {
            await two.ReadyAsync();
            two.Signal("TERM");
            Assert.Equal((0, ""), await two.EndAsync());
            Assert.All(two.Lines, line => Assert.Matches(Plain, line));
        }

        await one.AwaitLineAsync("Node 2 has left");
        Assert.All(one.Lines, line => Assert.Matches(Plain, line));

        using (var again = Start(2, second))
        {
            await again.ReadyAsync();
        }

        await one.AwaitLineAsync("Node 2 at 127.0.0.1:" + second + " cannot be reached");
    }

    [Fact]
    public async Task Node_is_live_before_it_is_ready_and_serves_its_metrics()
    {
        var (port, missing) = (FreePorts.Take(), FreePorts.Take());
        using var node = NodeProcess.Start(
            "--data", "{folder}/data", "--kafka-port", "0", "--akka-port", "0", "--http-port", $"{port}", "--seed",
            $"akka.tcp://ActorBroker@127.0.0.1:{missing}");
        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{port}") };
        await node.AwaitLineAsync("Waiting for a node of the cluster");
        await Eventually.TrueAsync(() => IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners().Any(open => open.Port == port));

        Assert.Equal(
            (HttpStatusCode.OK, HttpStatusCode.ServiceUnavailable),
            (await StatusAsync("/health/live"), await StatusAsync("/health/ready")));
        Assert.Equal(HttpStatusCode.ServiceUnavailable, await StatusAsync("/health"));

        using var seed = NodeProcess.Start(
            "--data", "{folder}/data", "--node-id", "2", "--kafka-port", "0", "--akka-port", $"{missing}", "--http-port", "-1");
        await node.ReadyAsync();

        Assert.Equal((HttpStatusCode.OK, HttpStatusCode.OK), (await StatusAsync("/health/live"), await StatusAsync("/health/ready")));
        var metrics = await http.GetStringAsync(new Uri("/metrics", UriKind.Relative));
        Assert.Contains("\nactorbroker_partition_count{role=\"leader\"} ", metrics, StringComparison.Ordinal);
        Assert.Contains("\ndotnet_process_cpu_time_seconds_total{cpu_mode=\"user\"} ", metrics, StringComparison.Ordinal);

        async Task<HttpStatusCode> StatusAsync(string path)
        {
            using var response = await http.GetAsync(new Uri(path, UriKind.Relative));
            return response.StatusCode;
        }
    }

    [Theory]
    [InlineData("")]
    [InlineData("GET /metrics HTTP/1.1\r\nHost: localhost\r\n\r\n")]
    public async Task Idle_or_stalled_connections_are_evicted_for_a_health_check_and_an_active_change_is_not(string request)
    {
        using var node = NodeProcess.Start(
            "--data", "{folder}/data", "--kafka-port", "0", "--akka-port", "0", "--http-port", "0", "--set",
            "broker.http.connections-max=1");
        var address = new Uri($"http://{(await node.ReadyAsync())["http"]}/health");
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        using var holder = new TcpClient { ReceiveBufferSize = 1024 };
        await holder.ConnectAsync(address.Host, address.Port, timeout.Token);
        await holder.GetStream().WriteAsync(Encoding.ASCII.GetBytes(string.Concat(Enumerable.Repeat(request, 1000))), timeout.Token);
        await Eventually.TrueAsync(() => request.Length == 0 || holder.Available > 0);
        using var check = new HttpClient();

        Assert.True(await IsReportedAsync());

        // The node requests the body once it processes the request.
        using var busy = new TcpClient(address.Host, address.Port);
        await busy.GetStream().WriteAsync(
            ("POST /topics/t HTTP/1.1\r\nHost: localhost\r\nExpect: 100-continue\r\n"u8
                + "Content-Type: application/json\r\nContent-Length: 9\r\n\r\n"u8).ToArray());
        using var response = new StreamReader(busy.GetStream());
        Assert.Equal("HTTP/1.1 100 Continue", await response.ReadLineAsync(timeout.Token));
        Assert.False(await IsReportedAsync());

        async Task<bool> IsReportedAsync()
        {
            try
            {
                return (await check.GetStringAsync(address, timeout.Token)).Length > 0;
            }
            catch (HttpRequestException)
            {
                return false;
            }
        }
    }

    [Fact]
    public async Task The_settings_file_of_the_folder_is_read()
    {
        using var folder = new Folder();
        await File.WriteAllTextAsync(
            Path.Combine(folder.Path, "broker.hocon"),
            "broker { node-id = 3, kafka.port = 0, http.port = -1, data-dir = mine }\nakka.remote.dot-netty.tcp.port = 0");
        using var node = NodeProcess.StartIn(folder.Path);

        var ready = await node.ReadyAsync();

        Assert.Equal("3", ready["node"]);
        Assert.Equal(Path.Combine(folder.Path, "mine"), ready["data"]);
        Assert.DoesNotContain("http", ready.Keys);
    }

    [Fact]
    public async Task A_settings_file_includes_others_from_its_own_folder()
    {
        using var folder = new Folder();
        Directory.CreateDirectory(Path.Combine(folder.Path, "conf", "parts"));
        await File.WriteAllTextAsync(
            Path.Combine(folder.Path, "conf", "main.hocon"), "include \"parts/ports.hocon\"\nbroker.data-dir = inc");
        await File.WriteAllTextAsync(
            Path.Combine(folder.Path, "conf", "parts", "ports.hocon"),
            "broker { node-id = 5, kafka.port = 0, http.port = -1 }\nakka.remote.dot-netty.tcp.port = 0");
        using var node = NodeProcess.StartIn(folder.Path, "--config", "conf/main.hocon");

        Assert.Equal("5", (await node.ReadyAsync())["node"]);
    }

    [Theory]
    [InlineData("include \"gone.hocon\"", "gone.hocon")]
    [InlineData("include \"self.hocon\"", "include")]
    public async Task An_unreadable_include_is_reported_in_one_line(string text, string expected)
    {
        using var folder = new Folder();
        await File.WriteAllTextAsync(Path.Combine(folder.Path, "self.hocon"), text);
        using var node = NodeProcess.StartIn(folder.Path, "--config", "self.hocon");

        var (exitCode, errors) = await node.EndAsync();

        Assert.Equal(1, exitCode);
        Assert.Single(errors.Split('\n'));
        Assert.Contains(expected, errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_port_in_use_is_reported_in_one_line()
    {
        using var taken = new TcpListener(IPAddress.Loopback, 0);
        taken.Start();
        var port = ((IPEndPoint)taken.LocalEndpoint).Port;
        using var node = NodeProcess.Start("--data", "{folder}/data", "--kafka-port", $"{port}", "--akka-port", "0");

        var (exitCode, errors) = await node.EndAsync();

        Assert.Equal(1, exitCode);
        Assert.Single(errors.Split('\n'));
        Assert.Contains($"127.0.0.1:{port}: the port is in use", errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_HTTP_port_in_use_is_reported_in_one_line_before_the_node_waits_for_its_cluster()
    {
        using var taken = new TcpListener(IPAddress.Loopback, 0);
        taken.Start();
        var port = ((IPEndPoint)taken.LocalEndpoint).Port;
        using var node = NodeProcess.Start(
            "--data", "{folder}/data", "--kafka-port", "0", "--akka-port", "0", "--http-port", $"{port}", "--seed",
            $"akka.tcp://ActorBroker@127.0.0.1:{FreePorts.Take()}");

        var (exitCode, errors) = await node.EndAsync();

        Assert.Equal(1, exitCode);
        Assert.Single(errors.Split('\n'));
        Assert.Contains($"cannot listen for HTTP (web console, /health, /metrics) on 127.0.0.1:{port}", errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_Akka_port_in_use_is_reported_in_one_line()
    {
        using var taken = new TcpListener(IPAddress.Loopback, 0);
        taken.Start();
        var port = ((IPEndPoint)taken.LocalEndpoint).Port;
        using var node = NodeProcess.Start("--data", "{folder}/data", "--kafka-port", "0", "--akka-port", $"{port}");

        var (exitCode, errors) = await node.EndAsync();

        Assert.Equal(1, exitCode);
        Assert.Single(errors.Split('\n'));
        Assert.Contains($"127.0.0.1:{port}: Address already in use", errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_data_folder_in_use_is_reported_in_one_line()
    {
        using var first = NodeProcess.Start("--data", "{folder}/data", "--kafka-port", "0", "--akka-port", "0", "--http-port", "-1");
        await first.ReadyAsync();
        using var second = NodeProcess.Start(
            "--data", $"{first.Folder}/data", "--kafka-port", "0", "--akka-port", "0", "--http-port", "-1");

        var (exitCode, errors) = await second.EndAsync();

        Assert.Equal(1, exitCode);
        Assert.Single(errors.Split('\n'));
        Assert.Contains("another node uses it", errors, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("broker {\n  kafka {\n", "bad.hocon line 2: the '{' is never closed")]
    [InlineData("broker.kafka.prot = 9092", "bad.hocon line 1: broker.kafka.prot is unknown. Did you mean broker.kafka.port?")]
    [InlineData("broker.log.segment-bytes = 5g", "above the limit of 1g")]
    [InlineData("broker.log.flush-policy = sometimes", "os, interval, before-ack")]
    [InlineData("# one\nbroker.kafka.port = http", "bad.hocon line 2: broker.kafka.port = http is not a whole number")]
    public async Task A_bad_setting_is_reported_in_one_line(string text, string expected)
    {
        using var folder = new Folder();
        await File.WriteAllTextAsync(Path.Combine(folder.Path, "bad.hocon"), text);
        using var node = NodeProcess.StartIn(folder.Path, "--config", "bad.hocon", "--data", "{folder}/data");

        var (exitCode, errors) = await node.EndAsync();

        Assert.Equal(1, exitCode);
        Assert.Single(errors.Split('\n'));
        Assert.Contains(expected, errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_missing_settings_file_and_a_folder_of_another_node_are_refused()
    {
        using var missing = NodeProcess.Start("--config", "nowhere.hocon");
        Assert.Contains("nowhere.hocon cannot be read", (await missing.EndAsync()).Errors, StringComparison.Ordinal);

        using var folder = new Folder();
        using (var one = NodeProcess.StartIn(
            folder.Path, "--data", "{folder}/data", "--node-id", "1", "--kafka-port", "0", "--akka-port", "0", "--http-port", "-1"))
        {
            await one.ReadyAsync();
            one.Signal("TERM");
            await one.EndAsync();
            using var other = NodeProcess.StartIn(
                folder.Path, "--data", "{folder}/data", "--node-id", "2", "--kafka-port", "0", "--akka-port", "0", "--http-port", "-1");
            Assert.Contains("belongs to another node", (await other.EndAsync()).Errors, StringComparison.Ordinal);
        }
    }

    private sealed class Folder : IDisposable
    {
        public string Path { get; } = Directory.CreateTempSubdirectory("actorbroker-node-").FullName;

        public void Dispose()
        {
            if (Directory.Exists(Path))
            {
                Directory.Delete(Path, recursive: true);
            }
        }
    }
}
