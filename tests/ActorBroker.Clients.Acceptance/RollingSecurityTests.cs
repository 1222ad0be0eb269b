using System.Collections.Concurrent;
using ActorBroker.Cli.Security;
using ActorBroker.Client;
using ActorBroker.Clients.Acceptance.Programs;
using ActorBroker.Messages;
using ActorBroker.MultiNode.Support;
using ActorBroker.Tests.Support;
using Confluent.Kafka;

namespace ActorBroker.Clients.Acceptance;

/// <summary>A cluster that is in use is secured as docs/security.md says, node by node, while Confluent.Kafka writes and reads. Each node
/// starts with a plaintext listener (port <c>Old</c>) and gains a SASL_SSL listener (port <c>Closed</c>).</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class RollingSecurityTests : IAsyncLifetime, IDisposable
{
    private const string Topic = "orders";
    private const int Partitions = 3;
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(90);
    private readonly TemporaryFolder _folder = new();
    private readonly (int Old, int Closed, int Akka)[] _ports =
        [.. Enumerable.Range(0, 3).Select(_ => (FreePorts.Take(), FreePorts.Take(), FreePorts.Take()))];
    private readonly List<BrokerNode> _nodes = [];
    private readonly ConcurrentQueue<int> _read = new();
    private int _written;

    private string OldBrokers => string.Join(',', _ports.Select(ports => $"127.0.0.1:{ports.Old}"));

    public async Task InitializeAsync()
    {
        using var authority = PrivateCertificateAuthority.Create("authority", DateTimeOffset.UtcNow);
        var (certificate, key) = authority.Issue("node", PrivateCertificateAuthority.Validity, "127.0.0.1");
        await File.WriteAllTextAsync($"{_folder.Path}/authority.crt", authority.CertificatePem);
        await File.WriteAllTextAsync($"{_folder.Path}/node.pem", $"{certificate}\n{key}");
        for (var i = 0; i < _ports.Length; i++) _nodes.Add(await StartAsync(i, round: 0));
    }

    [Fact]
    public async Task Three_rolling_restarts_lose_nothing_and_lock_out_unauthenticated_clients()
    {
        using (var admin = new BrokerAdmin(_nodes[0].Bootstrap))
        {
            await admin.CreateTopicAsync(new NewTopic(Topic, Partitions, 3));
            await admin.SetPasswordAsync("app", "pencil");
            await admin.CreateAclsAsync(
                [.. new[] { ResourceKind.Topic, ResourceKind.Group }.Select(
                    kind => new AccessRule(kind, Topic, false, "User:app", "*", AccessOperation.All, true))]);
        }

        await UnderLoadAsync(new() { ["bootstrap.servers"] = OldBrokers }, () => RestartAllAsync(round: 1));
        await UnderLoadAsync(Authentication(string.Join(',', _ports.Select(ports => $"127.0.0.1:{ports.Closed}"))), async () =>
        {
            await RestartAllAsync(round: 2);
            Assert.Equal((short)Kafka.ErrorCode.TopicAuthorizationFailed, await WriteUnauthenticatedAsync());
            await RestartAllAsync(round: 3);
            await Assert.ThrowsAnyAsync<IOException>(WriteUnauthenticatedAsync);
        });

        Assert.Equal(Enumerable.Range(0, _written).OrderBy(number => number % Partitions), _read.OrderBy(number => number % Partitions));
    }

    public Task DisposeAsync() => Task.WhenAll(_nodes.Select(node => node.StopAsync()));

    public void Dispose() => _folder.Dispose();

    private Dictionary<string, string> Authentication(string brokers) => new()
    {
        ["bootstrap.servers"] = brokers,
        ["security.protocol"] = "SASL_SSL",
        ["ssl.ca.location"] = $"{_folder.Path}/authority.crt",
        ["sasl.mechanism"] = "SCRAM-SHA-256",
        ["sasl.username"] = "app",
        ["sasl.password"] = "pencil",
    };

    private async Task<short> WriteUnauthenticatedAsync()
    {
        await using var anonymous = await KafkaClient.ConnectAsync(_nodes[0]);
        return (await anonymous.ProduceBatchAsync(Topic, 0, KafkaRequests.Batch("unauthenticated"))).ErrorCode;
    }

    /// <summary>Runs a change while one producer and one consumer, which reads from the beginning, keep working. An error of either fails
    /// the test.</summary>
    private async Task UnderLoadAsync(Dictionary<string, string> settings, Func<Task> change)
    {
        (settings["reconnect.backoff.max.ms"], settings["retry.backoff.max.ms"], settings["log_level"]) = ("100", "100", "0");
        using var producer = new ProducerBuilder<Null, int>(
            new ProducerConfig(settings.ToDictionary()) { EnableIdempotence = true, MessageTimeoutMs = (int)TimeLimit.TotalMilliseconds })
                .Build();
        using var consumer = new ConsumerBuilder<Null, int>(
            new ConsumerConfig(settings.ToDictionary()) { GroupId = Topic, EnableAutoCommit = false, FetchErrorBackoffMs = 50 }).Build();
        _read.Clear();
        consumer.Assign(Enumerable.Range(0, Partitions).Select(partition => new Confluent.Kafka.TopicPartitionOffset(Topic, partition, 0)));
        var changing = change();
        await Task.WhenAll(changing, WorkAsync());
        await Eventually.TrueAsync(() => Read() >= _written, TimeLimit);

        async Task WorkAsync()
        {
            const int RecordsAtOnce = 30;
            for (; !changing.IsCompleted; _written += RecordsAtOnce)
            {
                await Task.WhenAll(Enumerable.Range(_written, RecordsAtOnce).Select(
                    number => producer.ProduceAsync(
                        new Confluent.Kafka.TopicPartition(Topic, number % Partitions), new Message<Null, int> { Value = number })));
                Read();
            }
        }

        int Read()
        {
            while (consumer.Consume(TimeSpan.Zero) is { } record) _read.Enqueue(record.Message.Value);
            return _read.Count;
        }
    }

    private async Task RestartAllAsync(int round)
    {
        for (var i = 0; i < _nodes.Count; i++)
        {
            await _nodes[i].StopAsync();
            _nodes[i] = await StartAsync(i, round);
            var before = Volatile.Read(ref _written);
            await Eventually.TrueAsync(() => _read.Count > before, TimeLimit, $"records go through after node {i + 1} in round {round}");
        }
    }

    private Task<BrokerNode> StartAsync(int index, int round)
    {
        string[] rounds =
        [
            "broker.groups.offsets-partitions = 1, akka.cluster.gossip-interval = 50ms",
            $$"""
            broker.security { certificate = "{{_folder.Path}}/node.pem", certificate-key = "{{_folder.Path}}/node.pem", authorities = "{{_folder.Path}}/authority.crt" }
            broker.kafka.listeners.closed { host = "127.0.0.1", port = {{_ports[index].Closed}}, protocol = sasl_ssl }
            """,
            "broker.security { authorization = on, super-users = admin }",
            "broker.kafka.protocol = sasl_ssl",
        ];
        return BrokerNode.StartAsync(new BrokerNodeOptions
        {
            NodeId = index + 1,
            DataFolder = $"{_folder.Path}/data-{index}",
            KafkaPort = _ports[index].Old,
            AkkaPort = _ports[index].Akka,
            Seeds = [.. _nodes.Where(node => node.NodeId != index + 1).Select(node => node.AkkaAddress)],
            Config = string.Join('\n', rounds[..(round + 1)]),
        });
    }
}
