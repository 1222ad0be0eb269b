using System.Collections.Immutable;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages.Door;
using ActorBroker.Objects;
using ActorBroker.Tests.Support;
using Akka.Actor;
using Akka.Event;
using Microsoft.Extensions.Time.Testing;

namespace ActorBroker.Tests.Partitions.Tiering;

/// <summary>Tiered storage as clients see it.</summary>
public sealed class TieredNodeTests
{
    [Fact]
    public async Task A_single_node_tiers_without_setup_and_serves_consumers_offsets_and_the_gateway()
    {
        await using var node = await BrokerNode.StartAsync();
        await using var client = await OffloadAsync(node);
        await client.CreateTopicAsync("plain");

        Assert.Equal(["a", "b"], await client.ConsumeAsync("t", 0));
        foreach (var (timestamp, tiered, plain) in new[] { (0, 0, -1), (-1, 2, 0), (-2, 0, 0), (-4, 2, 0), (-5, 1, -1), (-6, 2, -1) })
        {
            Assert.Equal((tiered, plain), (await OffsetAsync(client, "t", timestamp), await OffsetAsync(client, "plain", timestamp)));
        }

        var gateway = node.System.ActorSelection(BrokerGateway.Path);
        var read = await gateway.Ask<Records>(new Read("t", 0, Read.Earliest), TimeSpan.FromSeconds(30));
        Assert.Equal(["a", "b"], read.Items.Select(record => record.ValueText));
    }

    [Fact]
    public async Task A_slow_download_does_not_hold_up_other_partitions_and_outlives_its_fetch()
    {
        var clock = new FakeTimeProvider();
        using var store = new MemoryObjectStore(clock);
        await using var node = await BrokerNode.StartAsync(new BrokerNodeOptions { ObjectStore = store });
        await using var client = await OffloadAsync(node);
        await client.CreateTopicAsync("plain");
        await client.ProduceAsync("plain", 0, "tail");
        store.Faults = (_, name) => name.Contains("/segments/", StringComparison.Ordinal) ? new(TimeSpan.FromSeconds(1)) : default;
        var both = KafkaRequests.Fetch("t", 0, 0);
        both.Topics.AddRange(KafkaRequests.Fetch("plain", 0, 0).Topics);

        var responses = (await client.AskAsync<FetchResponse>(both, 11)).Responses.Select(topic => topic.Partitions[0]);

        Assert.Equal([(0, false), (0, true)], responses.Select(each => ((int)each.ErrorCode, each.Records?.Length > 0)));
        await Eventually.TrueAsync(async () =>
        {
            clock.Advance(TimeSpan.FromSeconds(1));    // time stands still during a fetch, so the download must outlive one
            return (await client.AskAsync<FetchResponse>(both, 11)).Responses[0].Partitions[0].Records?.Length > 0;
        });
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_lost_segment_is_logged_and_reported_with_the_offset_at_which_reading_can_continue(bool isMissing)
    {
        using var store = new MemoryObjectStore(TimeProvider.System);
        await using var node = await BrokerNode.StartAsync(
            new BrokerNodeOptions { ObjectStore = store, Config = "akka { loglevel = ERROR, stdout-loglevel = OFF, loggers = [] }" });
        await using var client = await OffloadAsync(node);
        using var log = Inbox.Create(node.System);
        node.System.EventStream.Subscribe(log.Receiver, typeof(Error));
        foreach (var (name, bytes) in store.Objects.Where(each => each.Key.Contains("/segments/", StringComparison.Ordinal)).ToArray())
        {
            _ = isMissing ? store.Remove(name) : store.Set(name, [.. bytes[..^1], (byte)~bytes[^1]]);
        }

        await Eventually.GetAsync(
            () => client.AskAsync<FetchResponse>(KafkaRequests.Fetch("t", 0, 0), 11),
            response => (ErrorCode)response.Responses[0].Partitions[0].ErrorCode == ErrorCode.CorruptMessage);

        var logged = Assert.IsType<Error>(await log.ReceiveAsync(TimeSpan.FromSeconds(30)));
        Assert.EndsWith("Restore the object, or skip or delete the records before offset 2", $"{logged.Message}", StringComparison.Ordinal);
        await Eventually.TrueAsync(async () =>
            (await client.AskAsync<DescribeNodeMetricsResponse>(new DescribeNodeMetricsRequest(), 0)).Metrics!.Topics
            .Single(topic => topic.Name == "t").Replicas[0].LostObject?.EndsWith("before offset 2", StringComparison.Ordinal) == true);
    }

    /// <summary>KAFKA-18787.</summary>
    [Fact]
    public async Task The_cache_of_an_earlier_process_is_deleted_at_startup()
    {
        using var data = new TemporaryFolder();
        var options = new BrokerNodeOptions { DataFolder = data.Path };
        await using (var before = await BrokerNode.StartAsync(options))
        {
            await using var first = await OffloadAsync(before);
            await first.ConsumeAsync("t", 0);
        }

        var leftovers = Directory.GetFiles(Path.Combine(data.Path, "object-cache"));
        Assert.NotEmpty(leftovers);

        await using var node = await BrokerNode.StartAsync(options);

        Assert.DoesNotContain(leftovers, File.Exists);
        await using var client = await KafkaClient.ConnectAsync(node);
        Assert.Equal(["a", "b"], await client.ConsumeAsync("t", 0));
    }

    [Fact]
    public async Task A_node_on_an_empty_mount_point_keeps_its_records_and_continues_when_the_volume_is_back()
    {
        using var folder = new TemporaryFolder();
        var (mount, away) = (Directory.CreateDirectory(Path.Combine(folder.Path, "mount")).FullName, Path.Combine(folder.Path, "away"));
        var options = new BrokerNodeOptions
        {
            DataFolder = Path.Combine(folder.Path, "data"),
            Config = $"broker.object-store.url = \"{mount.Replace('\\', '/')}\"",
        };
        await using (var before = await BrokerNode.StartAsync(options))
        {
            await using var first = await OffloadAsync(before);
        }

        Directory.Move(mount, away);
        Directory.CreateDirectory(mount);
        await using var node = await BrokerNode.StartAsync(options);
        await using var client = await KafkaClient.ConnectAsync(node);
        await client.ProduceAsync("t", 0, "c");

        await Eventually.TrueAsync(() => node.Bucket.Uploads.Partitions.Any(lag => lag.Error is not null));
        Assert.Contains("Mount it", node.Bucket.Readings().Problem, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFileSystemEntries(mount));
        await Eventually.GetAsync(
            () => client.AskAsync<FetchResponse>(KafkaRequests.Fetch("t", 0, 0), 11),
            response => (ErrorCode)response.Responses[0].Partitions[0].ErrorCode == ErrorCode.KafkaStorageError);

        Directory.Delete(mount);
        Directory.Move(away, mount);
        await Eventually.TrueAsync(async () => await OffsetAsync(client, "t", -4) == 3);
        Assert.Equal(["a", "b", "c"], await client.ConsumeAsync("t", 0));
    }

    [Theory]
    [InlineData("local.retention.ms=11 retention.ms=10", "must not exceed retention.ms=10")]
    [InlineData("local.retention.bytes=-1 retention.bytes=10", "must not exceed retention.bytes=10")]
    [InlineData("local.retention.ms=5 remote.log.copy.disable=true", "set it to -2")]
    [InlineData("local.retention.ms=10 retention.ms=10 remote.log.copy.disable=true", "accepted")]
    [InlineData("local.retention.ms=9223372036854775807 retention.ms=9223372036854775807", "accepted")]
    public void Local_retention_must_fit_the_total(string given, string expected)
    {
        var configs = given.Split(' ').Select(each => each.Split('=')).ToImmutableDictionary(pair => pair[0], pair => pair[1]);
        var defaults = BrokerSettings.Read(NodeConfig.Build(new BrokerNodeOptions())).TopicDefaults;

        Assert.Null(defaults.Validate(configs));
        Assert.Contains(expected, defaults.Validate(configs.Add("remote.storage.enable", "true")) ?? "accepted", StringComparison.Ordinal);
    }

    private static async Task<KafkaClient> OffloadAsync(BrokerNode node)
    {
        var client = await KafkaClient.ConnectAsync(node);
        await client.CreateTopicAsync(
            "t", 1, ("remote.storage.enable", "true"), ("local.retention.bytes", "0"), ("remote.log.upload.interval.ms", "100"),
            ("retention.ms", "-1"));
        await client.ProduceAsync("t", 0, "a", "b");
        await Eventually.TrueAsync(async () => await OffsetAsync(client, "t", -4) == 2);
        return client;
    }

    private static async Task<long> OffsetAsync(KafkaClient client, string topic, long timestamp)
    {
        var request = new ListOffsetsRequest { Topics = [new() { Name = topic, Partitions = [new() { Timestamp = timestamp }] }] };
        var response = (await client.AskAsync<ListOffsetsResponse>(request, 11)).Topics[0].Partitions[0];
        Assert.Equal(ErrorCode.None, (ErrorCode)response.ErrorCode);
        return response.Offset;
    }
}
