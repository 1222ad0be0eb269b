using ActorBroker.Cluster;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Tests.Support;
using Entity = (string Type, string? Name);

namespace ActorBroker.Tests.Sessions;

/// <summary>Quotas as Kafka's tools and clients know them.</summary>
public sealed class QuotaTests
{
    private const sbyte Exact = 0;
    private const sbyte Default = 1;
    private const sbyte Any = 2;

    /// <summary>What <c>kafka-configs --alter</c> and <c>--describe</c> send for clients and ips, with and without a name.</summary>
    [Fact]
    public async Task Quotas_are_set_found_by_every_filter_and_survive_a_restart()
    {
        using var folder = new TemporaryFolder();
        var options = new BrokerNodeOptions { DataFolder = folder.Path };
        await using (var node = await BrokerNode.StartAsync(options))
        {
            await using var client = await KafkaClient.ConnectAsync(node);
            Assert.Null(
                await AlterAsync(
                    client, (QuotaEntity.ClientId, "etl"), (QuotaKey.ProducerByteRate, 1_000_000),
                    (QuotaKey.ConsumerByteRate, 2_000_000.5)));
            Assert.Null(await AlterAsync(client, (QuotaEntity.ClientId, null), (QuotaKey.RequestPercentage, 200)));
            Assert.Null(await AlterAsync(client, (QuotaEntity.Ip, null), (QuotaKey.ConnectionCreationRate, 1000)));
            Assert.Null(await AlterAsync(client, (QuotaEntity.ClientId, "etl"), (QuotaKey.ConsumerByteRate, null)));
        }

        await using var again = await BrokerNode.StartAsync(options);
        await using var back = await KafkaClient.ConnectAsync(again);
        Assert.Equal(
            ["client-id (default) request_percentage=200", "client-id etl producer_byte_rate=1000000",
                "ip (default) connection_creation_rate=1000"], await ListAsync(back, strict: false));
        Assert.Equal(["client-id etl producer_byte_rate=1000000"], await ListAsync(back, true, (QuotaEntity.ClientId, Exact, "etl")));
        Assert.Equal(["client-id (default) request_percentage=200"], await ListAsync(back, true, (QuotaEntity.ClientId, Default, null)));
        Assert.Equal(2, (await ListAsync(back, strict: false, (QuotaEntity.ClientId, Any, null))).Length);
        Assert.Empty(await ListAsync(back, strict: true));
        Assert.Empty(await ListAsync(back, strict: true, ("user", Any, null)));
        Assert.Empty(await ListAsync(back, strict: false, (QuotaEntity.ClientId, Any, null), ("user", Any, null)));
    }

    [Fact]
    public async Task Node_that_forwards_to_the_controller_rejects_a_limit_that_is_not_finite()
    {
        await using var controller = await BrokerNode.StartAsync();
        await using var node = await BrokerNode.StartAsync(new BrokerNodeOptions { NodeId = 2, Seeds = [controller.AkkaAddress] });
        await using var client = await KafkaClient.ConnectAsync(node);

        foreach (var limit in (double[])[double.NaN, double.PositiveInfinity, double.NegativeInfinity])
        {
            var error = await AlterAsync(client, (QuotaEntity.ClientId, "etl"), (QuotaKey.ProducerByteRate, limit));
            Assert.EndsWith("is not a number above 0", error, StringComparison.Ordinal);
        }

        Assert.Null(await AlterAsync(client, (QuotaEntity.ClientId, "etl"), (QuotaKey.ProducerByteRate, 1000)));
    }

    [Fact]
    public async Task Invalid_and_validate_only_requests_change_nothing()
    {
        await using var node = await BrokerNode.StartAsync();
        await using var client = await KafkaClient.ConnectAsync(node);
        var request = new AlterClientQuotasRequest
        {
            Entries =
            [
                new()
                {
                    Entity = [new() { EntityType = QuotaEntity.User, EntityName = "alice" },
                        new() { EntityType = QuotaEntity.Ip, EntityName = null }],
                    Ops = [new() { Key = QuotaKey.ProducerByteRate, Value = 1 }],
                },
                new() { Entity = [], Ops = [new() { Key = QuotaKey.ProducerByteRate, Value = 1 }] },
                new()
                {
                    Entity = [new() { EntityType = QuotaEntity.ClientId }],
                    Ops = [new() { Key = QuotaKey.ProducerByteRate, Value = 1 }, new() { Key = QuotaKey.ProducerByteRate, Remove = true }],
                },
                new() { Entity = [new() { EntityType = QuotaEntity.ClientId }], Ops = [new() { Key = "speed", Value = 1 }] },
                new()
                {
                    Entity = [new() { EntityType = QuotaEntity.ClientId }],
                    Ops = [new() { Key = QuotaKey.ProducerByteRate, Value = 1 }],
                },
            ],
            ValidateOnly = true,
        };

        var responses = (await client.AskAsync<AlterClientQuotasResponse>(request, 1)).Entries;

        Assert.Equal(
            [ErrorCode.InvalidRequest, ErrorCode.InvalidRequest, ErrorCode.InvalidRequest, ErrorCode.InvalidRequest, ErrorCode.None],
            responses.Select(response => (ErrorCode)response.ErrorCode));
        Assert.Contains("a user, a client-id, both together, or an ip", responses[0].ErrorMessage, StringComparison.Ordinal);
        Assert.Equal(["user", QuotaEntity.Ip], responses[0].Entity.Select(entity => entity.EntityType));
        Assert.Null(responses[4].ErrorMessage);
        Assert.Empty(node.Metadata.Current.Quotas);
        foreach (var filter in new (string, sbyte, string?)[] { ("ip", 3, null), ("ip", Exact, null), ("ip", Any, "x") })
        {
            Assert.Equal(ErrorCode.InvalidRequest, (ErrorCode)(await DescribeAsync(client, strict: false, filter)).ErrorCode);
        }

        Assert.Equal(
            ErrorCode.InvalidRequest,
            (ErrorCode)(await DescribeAsync(client, strict: false, ("ip", Any, null), ("ip", Default, null))).ErrorCode);
    }

    [Fact]
    public async Task Consumer_over_quota_gets_an_empty_response_with_a_throttle_time()
    {
        await using var node = await BrokerNode.StartAsync();
        await using var first = await KafkaClient.ConnectAsync(node);
        await first.CreateTopicAsync("t");
        await first.ProduceAsync("t", 0, new string('x', 100_000));
        await first.ProduceAsync("t", 0, new string('y', 100_000));
        Assert.Null(await AlterAsync(first, (QuotaEntity.ClientId, "test"), (QuotaKey.ConsumerByteRate, 1000)));

        var full = await first.AskAsync<FetchResponse>(KafkaRequests.Fetch("t", 0, 0), 11);
        await using var second = await KafkaClient.ConnectAsync(node);
        var empty = await second.AskAsync<FetchResponse>(KafkaRequests.Fetch("t", 0, 0), 11);

        Assert.InRange(full.Responses[0].Partitions[0].Records!.Value.Length, 100_000, 110_000);    // one batch, and it comes whole
        Assert.InRange(full.ThrottleTimeMs, 90_000, 110_000);
        Assert.InRange(empty.ThrottleTimeMs, 1, 110_000);
        Assert.Empty(empty.Responses);
    }

    [Fact]
    public async Task Quota_of_a_user_and_client_id_is_found_by_either_part_and_enforced()
    {
        await using var node = await BrokerNode.StartAsync();
        await using var client = await KafkaClient.ConnectAsync(node);
        await client.CreateTopicAsync("t");
        await client.ProduceAsync("t", 0, new string('x', 100_000));
        var entry = new AlterClientQuotasRequest.EntryData
        {
            Entity = [new() { EntityType = "client-id", EntityName = "test" }, new() { EntityType = "user", EntityName = null }],
            Ops = [new() { Key = QuotaKey.ConsumerByteRate, Value = 1000 }, new() { Key = "controller_mutation_rate", Remove = true }],
        };

        var altered = await client.AskAsync<AlterClientQuotasResponse>(new AlterClientQuotasRequest { Entries = [entry] }, 1);

        Assert.Null(altered.Entries[0].ErrorMessage);
        var found = Assert.Single((await DescribeAsync(client, strict: true, ("user", Default, null), ("client-id", Any, null))).Entries!);
        Assert.Equal(["user=", "client-id=test"], found.Entity.Select(part => $"{part.EntityType}={part.EntityName}"));
        Assert.Single(await ListAsync(client, strict: false, ("client-id", Exact, "test")));
        Assert.Empty(await ListAsync(client, strict: true, ("client-id", Exact, "test")));
        Assert.True((await client.AskAsync<FetchResponse>(KafkaRequests.Fetch("t", 0, 0), 11)).ThrottleTimeMs > 0);
    }

    [Fact]
    public async Task Mutation_quota_lets_a_burst_pass_and_rejects_the_next_request()
    {
        await using var node = await BrokerNode.StartAsync();
        await using var first = await KafkaClient.ConnectAsync(node);
        await using var second = await KafkaClient.ConnectAsync(node);
        Assert.Null(await AlterAsync(first, (QuotaEntity.User, null), ("controller_mutation_rate", 0.01)));
        var create = new CreateTopicsRequest { Topics = [new() { Name = "t", NumPartitions = 3, ReplicationFactor = 1 }] };

        var created = await first.AskAsync<CreateTopicsResponse>(create, 6);
        var deleted = await second.AskAsync<DeleteTopicsResponse>(new DeleteTopicsRequest { TopicNames = ["t"] }, 5);

        Assert.Equal(ErrorCode.None, (ErrorCode)created.Topics[0].ErrorCode);
        Assert.Equal(ErrorCode.ThrottlingQuotaExceeded, (ErrorCode)deleted.Responses[0].ErrorCode);
        Assert.InRange(deleted.ThrottleTimeMs, 1, 290_000);
    }

    private static async Task<string?> AlterAsync(KafkaClient client, Entity entity, params (string Key, double? Limit)[] changes)
    {
        var response = await client.AskAsync<AlterClientQuotasResponse>(
            new AlterClientQuotasRequest
            {
                Entries =
                [
                    new()
                    {
                        Entity = [new() { EntityType = entity.Type, EntityName = entity.Name }],
                        Ops =
                            [.. changes.Select(
                                change => new AlterClientQuotasRequest.OpData
                                {
                                    Key = change.Key,
                                    Value = change.Limit ?? 0,
                                    Remove = change.Limit is null,
                                })],
                    },
                ],
            },
            1);
        return response.Entries[0].ErrorMessage;
    }

    private static Task<DescribeClientQuotasResponse> DescribeAsync(
        KafkaClient client, bool strict, params (string Type, sbyte Match, string? Name)[] filter) =>
        client.AskAsync<DescribeClientQuotasResponse>(
            new DescribeClientQuotasRequest
            {
                Components =
                    [.. filter.Select(
                        part => new DescribeClientQuotasRequest.ComponentData
                        {
                            EntityType = part.Type,
                            MatchType = part.Match,
                            Match = part.Name,
                        })],
                Strict = strict,
            },
            1);

    private static async Task<string[]> ListAsync(
        KafkaClient client, bool strict, params (string Type, sbyte Match, string? Name)[] filter) =>
    [
        .. (await DescribeAsync(client, strict, filter)).Entries!
            .Select(
                entry => string.Create(
                    System.Globalization.CultureInfo.InvariantCulture,
                    $"{entry.Entity[0].EntityType} {entry.Entity[0].EntityName ?? "(default)"} "
                        + $"{entry.Values.Single().Key}={entry.Values[0].Value}"))
            .Order(StringComparer.Ordinal),
    ];
}
