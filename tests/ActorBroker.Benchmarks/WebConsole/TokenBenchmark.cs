using System.Diagnostics;
using ActorBroker.Benchmarks.Cluster;
using ActorBroker.Client;
using ActorBroker.Kafka.Sasl;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.MultiNode.Support;

namespace ActorBroker.Benchmarks.WebConsole;

/// <summary>What a token and its groups add to an HTTP request and to a produce request, on one node process with ACLs and auditing.
/// Requests go one at a time, and the kinds of credentials take turns.</summary>
internal static class TokenBenchmark
{
    private const string Topic = "orders";
    private const int WarmUpRounds = 20, Rounds = 21;

    private static readonly TimeSpan Turn = TimeSpan.FromMilliseconds(200);

    public static async Task<int> RunAsync()
    {
        var folder = Directory.CreateTempSubdirectory("actorbroker-bench-");
        try
        {
            await MeasureAsync(folder.FullName);
            return 0;
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private static async Task MeasureAsync(string folder)
    {
        using var issuer = new TokenIssuer();
        var (saslPort, httpPort, config) = (FreePorts.Take(), FreePorts.Take(), Path.Combine(folder, "node.hocon"));
        await File.WriteAllTextAsync(config, $$"""
            {{issuer.ConfigIn(folder)}}
            broker.kafka.listeners.tokens { host = "127.0.0.1", port = {{saslPort}}, protocol = sasl_plaintext, mechanisms = OAUTHBEARER }
            broker.security { authorization = on, audit = on, super-users = "root, ANONYMOUS" }
            broker.security.administrators.admin = "{{Scram.Keep(ScramMechanism.Sha256, "pencil", [1, 2, 3, 4])}}"
            """);
        using var node = new NodeProcess(
            ["--data", Path.Combine(folder, "data"), "--config", config, "--akka-port", "0", "--kafka-port", $"{FreePorts.Take()}",
                "--http-port", $"{httpPort}"],
            Path.Combine(folder, "node.log"));
        await node.Ready.WaitAsync(TimeSpan.FromMinutes(1));

        var (plain, grouped) = (issuer.Issue("'sub': 'shop'"), issuer.Issue(TokenIssuer.GroupsClaim("staff", 200)));
        using BrokerAdmin root = Connect(issuer.Issue("'sub': 'root'")), user = Connect(plain), member = Connect(grouped);
        await root.CreateTopicAsync(new NewTopic(Topic, 1));
        var allow = new AccessRule(ResourceKind.Topic, Topic, false, "Group:staff", "*", AccessOperation.Write, IsAllowed: true);
        await root.CreateAclsAsync([allow, allow with { Principal = "User:shop" }]);

        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{httpPort}") };
        await CompareAsync(
            "GET /api/v1/session", ("anonymous", Get(http, null)), ("token", Get(http, $"Bearer {plain}")),
            ("token with 200 groups", Get(http, $"Bearer {grouped}")),
            ("password", Get(http, $"Basic {Convert.ToBase64String("admin:pencil"u8)}")));
        await CompareAsync("Produce", ("token", Produce(user)), ("token with 200 groups", Produce(member)));

        BrokerAdmin Connect(string token) => new(new AdminOptions([$"127.0.0.1:{saslPort}"])
        {
            Security = new ClientSecurity { Mechanism = "OAUTHBEARER", Token = _ => Task.FromResult(token) },
        });
    }

    private static Func<Task> Get(HttpClient http, string? authorization) => async () =>
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, "/api/v1/session");
        if (authorization is not null) request.Headers.TryAddWithoutValidation("Authorization", authorization);
        using var response = await http.SendAsync(request);
        response.EnsureSuccessStatusCode();
    };

    private static Func<Task> Produce(BrokerAdmin client)
    {
        var (partition, batch) = (new PartitionBatches(client, new TopicPartition(Topic, 0)), new BatchWriter());
        batch.Add(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), new byte[10], new byte[100]);
        ReadOnlyMemory<byte>[] batches = [batch.ToArray()];
        return () => partition.AppendAsync(batches);
    }

    private static async Task CompareAsync(string title, params (string Name, Func<Task> Send)[] kinds)
    {
        var times = Array.ConvertAll(kinds, _ => new List<double>());
        for (var round = 0; round < WarmUpRounds + Rounds; round++)
        {
            foreach (var (index, kind) in kinds.Index())
            {
                var (watch, requests) = (Stopwatch.StartNew(), 0);
                for (; watch.Elapsed < Turn; requests++) await kind.Send();
                if (round >= WarmUpRounds) times[index].Add(watch.Elapsed.TotalMilliseconds / requests);
            }
        }

        var medians = Array.ConvertAll(times, each => each.Order().ElementAt(Rounds / 2));
        Console.WriteLine($"| {title} | median | added |\n| --- | --- | --- |");
        foreach (var (kind, median) in kinds.Zip(medians))
        {
            Console.WriteLine($"| {kind.Name} | {median:0.000} ms | {median - medians[0]:0.000} ms |");
        }
    }
}
