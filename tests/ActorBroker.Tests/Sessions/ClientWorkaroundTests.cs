using System.Text.RegularExpressions;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Kafka.Wire;
using ActorBroker.Log;
using ActorBroker.Tests.Conventions;
using ActorBroker.Tests.Support;
using ActorBroker.Workarounds;

namespace ActorBroker.Tests.Sessions;

public sealed class ClientWorkaroundTests(PlainNode shared) : IClassFixture<PlainNode>
{
    [Fact]
    public void Each_workaround_names_its_client_and_an_existing_test()
    {
        var text = Repository.Read("src/ActorBroker/Workarounds/ClientWorkarounds.cs").Text;
        var tests = Regex.Matches(text, @"Client: .+ Test: (\w+)").Select(match => $" {match.Groups[1].Value}(").ToArray();

        Assert.Equal(Regex.Count(text, "    public |<item>"), tests.Length);
        Assert.All(tests, test => Assert.True(Repository.Sources.Any(file => file.Text.Contains(test, StringComparison.Ordinal)), test));
    }

    [Fact]
    public void An_overflowed_length_is_read()
    {
        var reader = new WireReader((byte[])[0x80, 0, .. new byte[0x8000]]);
        Assert.Equal(0x8000, reader.ReadString(false).Length);
    }

    [Theory]
    [InlineData(1, ErrorCode.KafkaStorageError)]
    [InlineData(3, ErrorCode.NotLeaderOrFollower)]
    public void A_storage_error_sends_clients_to_another_replica_if_there_is_one(int replicas, ErrorCode error) =>
        Assert.Equal(error, ClientWorkarounds.StorageError(replicas));

    [Theory]
    [InlineData("", 4, true)]
    [InlineData("", 10, true)]
    [InlineData("sarama", 10, false)]
    [InlineData("", 11, false)]
    public async Task Empty_batches_are_withheld_only_from_clients_that_fail_on_them(string software, short version, bool areWithheld)
    {
        using var client = await ConnectAsync(software);
        var (topic, delayed) = ($"{software}{version}", new BatchWriter());
        await client.CreateTopicAsync(topic);
        delayed.Add(1, NullableBytes.Null, "later"u8.ToArray(), [new("deliver-after", "1h"u8.ToArray())]);
        var (later, now) = (delayed.ToArray(), KafkaRequests.Batch("now"));
        foreach (var batch in (byte[][])[later, now, later, later, now, later])
        {
            Assert.Equal(0, (await client.ProduceBatchAsync(topic, 0, batch)).ErrorCode);
        }

        var response = await client.AskAsync<FetchResponse>(KafkaRequests.Fetch(topic, 0, 0), version);

        List<int> counts = [];
        foreach (var batch in new BatchSequence(response.Responses[0].Partitions[0].Records!.Value.Span, int.MaxValue))
        {
            counts.Add(batch.RecordCount);
        }

        Assert.Equal(areWithheld ? [1, 1] : [0, 1, 0, 0, 1, 0], counts);
    }

    [Theory]
    [InlineData("actorbroker", ErrorCode.InvalidConfig)]
    [InlineData("apache-kafka-java", ErrorCode.InvalidRequest)]
    public async Task A_read_only_setting_is_an_invalid_config_for_the_native_client(string software, ErrorCode error)
    {
        using var client = await ConnectAsync(software);
        var request = new IncrementalAlterConfigsRequest { Resources = [new() { ResourceType = 4, ResourceName = "1" }] };
        request.Resources[0].Configs.Add(new() { Name = "advertised.listeners", Value = "PLAINTEXT://localhost:1" });

        Assert.Equal(error, (ErrorCode)(await client.AskAsync<IncrementalAlterConfigsResponse>(request, 1)).Responses[0].ErrorCode);
    }

    [Theory]
    [InlineData("confluent-kafka-python", 5)]
    [InlineData("apache-kafka-java", 0)]
    public async Task Batches_that_overtake_a_retry_are_retriable_and_a_lasting_gap_is_reported(string software, int retriableCount)
    {
        using var client = await ConnectAsync(software);
        var topic = $"overtaken-{software}";
        await client.CreateTopicAsync(topic);
        Assert.Equal(ErrorCode.None, await SendAsync(0));

        foreach (var missing in (int[])[1, 2])
        {
            for (var ahead = 1; ahead <= retriableCount; ahead++)
            {
                Assert.Equal(ErrorCode.NotLeaderOrFollower, await SendAsync(missing + ahead));
            }

            Assert.Equal(ErrorCode.OutOfOrderSequenceNumber, await SendAsync(missing + 1));
            Assert.Equal(ErrorCode.None, await SendAsync(missing));
        }

        async Task<ErrorCode> SendAsync(int sequence) =>
            (ErrorCode)(await client.ProduceBatchAsync(topic, 0, KafkaRequests.IdempotentBatch(7, sequence, "v"))).ErrorCode;
    }

    private async Task<KafkaClient> ConnectAsync(string software)
    {
        var client = await KafkaClient.ConnectAsync(shared.Node);
        var hello = new ApiVersionsRequest { ClientSoftwareName = software, ClientSoftwareVersion = "1" };
        await client.AskAsync<ApiVersionsResponse>(hello, (short)(software.Length > 0 ? 3 : 0));
        return client;
    }
}
