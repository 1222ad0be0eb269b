using System.Text;
using ActorBroker.Cli;
using ActorBroker.Cli.Tests.Support;
using ActorBroker.Kafka.Messages;
using ActorBroker.Objects;

namespace ActorBroker.Connect.Tests.Buckets;

/// <summary>Runs nodes and CLI commands against one object store. The CLI sees only this store's credentials, never the real
/// environment.</summary>
internal sealed class ObjectStoreHarness(ObjectStoreOptions options) : IAsyncDisposable
{
    public const string Tiered = "--config remote.storage.enable=true --config remote.log.upload.interval.ms=100";
    private const int LatestTiered = -5;
    private readonly List<BrokerNode> _nodes = [];

    public IObjectStore Store { get; } = ObjectStores.Open(options);

    public async Task<BrokerNode> StartAsync(int id = 1, BrokerNode? seed = null, string config = "")
    {
        _nodes.Add(await BrokerNode.StartAsync(new()
        {
            NodeId = id,
            Seeds = seed is null ? [] : [seed.AkkaAddress],
            Config = $$"""
                broker.groups.offsets-partitions = 3
                broker.object-store {
                  url = "{{options.Url.Replace('\\', '/')}}", endpoint = "{{options.Endpoint}}", snapshot-interval = 100ms
                  access-key = "{{options.AccessKey}}", secret-key = "{{options.SecretKey}}"
                  connection-string = "{{options.ConnectionString}}"
                }
                {{config}}
                """,
        }));
        return _nodes[^1];
    }

    public async Task<BrokerNode> StartClusterAsync(int size, string config = "")
    {
        var first = await StartAsync(config: config);
        for (var id = 2; id <= size; id++)
        {
            await StartAsync(id, first, config);
        }

        return first;
    }

    /// <param name="line">The command line. The word <c>URL</c> in it is replaced with the store's location.</param>
    public async Task<CliRun> TryAsync(BrokerNode node, string line, string input = "")
    {
        using var output = new MemoryStream();
        using var error = new StringWriter { NewLine = "\n" };
        using var limit = new CancellationTokenSource(ConnectHarness.TimeLimit);
        var io = new CliIo(new MemoryStream(Encoding.UTF8.GetBytes(input)), output, error, IsInteractive: false, TimeProvider.System)
        {
            Variable = name => name switch
            {
                "AWS_ENDPOINT_URL" => options.Endpoint,
                "AWS_REGION" => options.Region,
                "AWS_ACCESS_KEY_ID" => options.AccessKey,
                "AWS_SECRET_ACCESS_KEY" => options.SecretKey,
                "AZURE_STORAGE_CONNECTION_STRING" => options.ConnectionString,
                _ => null,
            },
        };
        var words = line.Split(' ').Select(word => word == "URL" ? Store.Location : word);
        return new(await CommandLine.RunAsync([.. words, "--bootstrap", node.Bootstrap], io, limit.Token), output.ToArray(), $"{error}");
    }

    public async Task<CliRun> RunAsync(BrokerNode node, string line, string input = "") => (await TryAsync(node, line, input)).Ok();

    public Task<string[]> NamesAsync(string folder) => Store.ListAsync(folder, default).Select(each => each.Name).ToArrayAsync().AsTask();

    /// <summary>Waits until the node's cluster has snapshots that contain all these texts.</summary>
    public Task SnapshotsHaveAsync(BrokerNode node, params string[] texts) => Eventually.GetAsync(
        async () =>
        {
            var names = await NamesAsync(new ClusterObjects(node.Health().ClusterId).Snapshots);
            var contents = await Task.WhenAll(names.Select(name => Store.TryReadAllAsync(name, int.MaxValue, default)));
            return string.Concat(names.Concat(contents.Select(bytes => Encoding.UTF8.GetString(bytes ?? []))));
        },
        all => texts.All(all.Contains),
        ConnectHarness.TimeLimit);

    /// <summary>Waits until a partition has been uploaded up to an offset.</summary>
    public Task UploadedAsync(string topic, int partition, long end) => Eventually.GetAsync(
        async () =>
        {
            var request = new ListOffsetsRequest { ReplicaId = -1 };
            request.Topics.Add(new() { Name = topic, Partitions = { new() { PartitionIndex = partition, Timestamp = LatestTiered } } });
            var offsets = await Task.WhenAll(_nodes.Where(node => !node.Ended.IsCompleted).Select(async node =>
            {
                await using var client = await KafkaClient.ConnectAsync(node);
                return (await client.AskAsync<ListOffsetsResponse>(request, 9)).Topics[0].Partitions[0].Offset;
            }));
            return offsets.Max();
        },
        last => last >= end - 1,
        ConnectHarness.TimeLimit);

    public Task StopAllAsync() => Task.WhenAll(_nodes.Select(node => node.StopAsync()));

    public async ValueTask DisposeAsync()
    {
        await StopAllAsync();
        Store.Dispose();
    }
}
