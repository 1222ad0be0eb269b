using System.Globalization;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Tests.Groups;
using ActorBroker.Tests.Support;
using ActorBroker.Tests.Transactions;

namespace ActorBroker.Tests.Sessions;

/// <summary>Details of admin responses that Kafka's clients and tools rely on.</summary>
public sealed class AdminDetailsTests(GroupProtocolTests.SharedNode shared) : IClassFixture<GroupProtocolTests.SharedNode>
{
    private const sbyte Topic = 2, Broker = 4, Logger = 8, Group = 32, Set = 0, Append = 2;

    private KafkaClient Client => shared.Client;

    [Fact]
    public async Task Success_has_the_error_messages_of_Kafka()
    {
        var create = new CreateTopicsRequest { Topics = [new() { Name = "m", NumPartitions = 1, ReplicationFactor = 1 }] };
        Assert.Null((await Client.AskAsync<CreateTopicsResponse>(create, 3)).Topics[0].ErrorMessage);
        Assert.Null((await AlterAsync(Topic, "m", "retention.ms", "1000")).ErrorMessage);
        var reassignments = new ListPartitionReassignmentsRequest { Topics = null };
        Assert.Null((await Client.AskAsync<ListPartitionReassignmentsResponse>(reassignments, 0)).ErrorMessage);
        var found = await Client.AskAsync<FindCoordinatorResponse>(new FindCoordinatorRequest { Key = "g" }, 2);
        Assert.Equal((0, "NONE"), (found.ErrorCode, found.ErrorMessage));
    }

    [Theory]
    [InlineData("log.cleanup.policy", "delete", "is cluster-wide", ErrorCode.InvalidConfig)]
    [InlineData("sasl.enabled.mechanisms", "PLAIN", "cannot be changed while the node runs", ErrorCode.InvalidRequest)]
    [InlineData("broker.drain", "true", "is not a list", ErrorCode.InvalidConfig)]
    public async Task Appending_to_a_setting_of_one_broker_names_the_real_reason(string name, string value, string reason, ErrorCode error)
    {
        var refused = await AlterAsync(Broker, "1", name, value, Append);

        Assert.Equal(error, (ErrorCode)refused.ErrorCode);
        Assert.Contains(reason, refused.ErrorMessage, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("share.auto.offset.reset", "earliest", "latest")]
    [InlineData("consumer.session.timeout.ms", "50000", "45000")]
    public async Task A_group_setting_has_its_default_as_a_synonym(string name, string value, string fallback)
    {
        Assert.Equal(0, (await AlterAsync(Group, "configured", name, value)).ErrorCode);
        var request = new DescribeConfigsRequest { IncludeSynonyms = true };
        request.Resources.Add(new() { ResourceType = Group, ResourceName = "configured", ConfigurationKeys = [name] });

        var synonyms = (await Client.AskAsync<DescribeConfigsResponse>(request, 4)).Results[0].Configs[0].Synonyms;

        Assert.Equal([(value, 8), (fallback, 5)], synonyms.Select(synonym => (synonym.Value!, (int)synonym.Source)));
    }

    [Fact]
    public async Task A_broker_describes_its_network_threads()
    {
        var request = new DescribeConfigsRequest
        {
            Resources = [new() { ResourceType = Broker, ResourceName = "1", ConfigurationKeys = ["num.network.threads"] }],
        };
        var threads = Assert.Single((await Client.AskAsync<DescribeConfigsResponse>(request, 4)).Results[0].Configs);

        Assert.InRange(int.Parse(threads.Value!, CultureInfo.InvariantCulture), 1, Environment.ProcessorCount);
    }

    [Fact]
    public async Task Config_resources_are_listed_by_type()
    {
        await Client.CreateTopicAsync("listed");
        Assert.Equal(0, (await AlterAsync(Group, "configured", "consumer.assignment.interval.ms", "1000")).ErrorCode);

        Assert.Equal([(Broker, "1"), (Group, "configured")], await ListAsync(1, Group, Broker, Logger));
        Assert.Superset(new HashSet<(sbyte, string)> { (Topic, "listed"), (Broker, "1") }, (await ListAsync(1)).ToHashSet());
        Assert.Empty(await ListAsync(0));
        var unknown = new ListClientMetricsResourcesRequest { ResourceTypes = [3] };
        var refused = await Client.AskAsync<ListClientMetricsResourcesResponse>(unknown, 1);
        Assert.Equal(ErrorCode.UnsupportedVersion, (ErrorCode)refused.ErrorCode);

        async Task<List<(sbyte, string)>> ListAsync(short version, params List<sbyte> types)
        {
            var request = new ListClientMetricsResourcesRequest { ResourceTypes = types };
            return (await Client.AskAsync<ListClientMetricsResourcesResponse>(request, version)).ConfigResources
                .ConvertAll(each => (each.ResourceType, each.ResourceName));
        }
    }

    [Theory]
    [InlineData("orders-\\d+", ErrorCode.None, "orders-1")]
    [InlineData("orders", ErrorCode.None, "")]
    [InlineData("", ErrorCode.None, "orders-1 payments-1")]
    [InlineData(null, ErrorCode.None, "orders-1 payments-1")]
    [InlineData("(orders", ErrorCode.InvalidRegularExpression, "")]
    public async Task Transactions_are_listed_by_a_pattern_for_the_whole_ID(string? pattern, ErrorCode error, string ids)
    {
        await new TransactionalClient(Client, "orders-1").BeginAsync();
        await new TransactionalClient(Client, "payments-1").BeginAsync();

        var listed = await Eventually.GetAsync(
            () => Client.AskAsync<ListTransactionsResponse>(new ListTransactionsRequest { TransactionalIdPattern = pattern }, 2),
            response => response.ErrorCode != (short)ErrorCode.CoordinatorLoadInProgress);

        var found = listed.TransactionStates.Select(each => each.TransactionalId).Order(StringComparer.Ordinal);
        Assert.Equal((error, ids), ((ErrorCode)listed.ErrorCode, string.Join(' ', found)));
    }

    private async Task<(short ErrorCode, string? ErrorMessage)> AlterAsync(
        sbyte type, string resource, string name, string value, sbyte operation = Set)
    {
        var request = new IncrementalAlterConfigsRequest { Resources = [new() { ResourceType = type, ResourceName = resource }] };
        request.Resources[0].Configs.Add(new() { Name = name, Value = value, ConfigOperation = operation });
        var result = (await Client.AskAsync<IncrementalAlterConfigsResponse>(request, 1)).Responses[0];
        return (result.ErrorCode, result.ErrorMessage);
    }
}
