using System.Text.Json.Nodes;
using ActorBroker.Backup.Trash;
using ActorBroker.Client;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Kafka.Sasl;
using ActorBroker.Messages;
using ActorBroker.Scrubbing;
using ActorBroker.Storage;
using ActorBroker.Storage.Disposal;
using ActorBroker.Tests.Support;

namespace ActorBroker.Cli.Tests.Commands;

/// <summary>The requests that Kafka lacks, on a node with ACLs, an audit log and the deleted topic <c>orders</c>. The user <c>ann</c> has
/// no permissions. A wrapped request is the one that the previous release's tool sends.</summary>
public sealed class ExtensionRequestTests : IAsyncLifetime, IDisposable
{
    private const string Password = "pencil";

    private readonly Support.TemporaryFolder _folder = new();
    private BrokerNode _node = null!;
    private BrokerAdmin _root = null!;
    private string _hidden = null!;

    public async Task InitializeAsync()
    {
        _node = await BrokerNode.StartAsync(new BrokerNodeOptions
        {
            DataFolder = _folder["data"],
            Config = $$"""
                akka.loglevel = OFF
                broker { kafka.protocol = sasl_plaintext, cluster.trash-retention = 1h, groups.offsets-partitions = 2 }
                broker.security { authorization = on, audit = on, audit-topic = "" }
                broker.security.administrators.root = "{{Scram.Keep(ScramMechanism.Sha256, Password, [1, 2, 3, 4])}}"
                """,
        });
        _root = AdminOf("root");
        await _root.SetPasswordAsync("ann", Password);
        _hidden = TrashNames.HiddenNameOf("orders", (await _root.EnsureTopicAsync(new NewTopic("orders", 1))).Id);
        await _root.DeleteTopicAsync("orders");
    }

    public Task DisposeAsync() => _node.StopAsync();

    public void Dispose()
    {
        _root.Dispose();
        _folder.Dispose();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Each_change_is_audited_under_its_own_name_whether_it_is_refused_or_executed(bool isWrapped)
    {
        using var ann = AdminOf("ann");
        foreach (var (request, _) in Changes())
        {
            Assert.EndsWith("AuthorizationFailed", $"{await SendAsync(ann, request, isWrapped)}", StringComparison.Ordinal);
        }

        Assert.Single((await _root.ListTrashAsync("orders", default)).Items);
        foreach (var (request, _) in Changes())
        {
            Assert.Equal((request.Api, ErrorCode.None), (request.Api, await SendAsync(_root, request, isWrapped)));
            if (request is UndeleteTopicRequest) await _root.DeleteTopicAsync("orders");
        }

        Assert.Empty((await _root.ListTrashAsync("orders", default)).Items);
        var executed = await Eventually.GetAsync(() => AuditOf("root", isAllowed: true), entries => entries.Length >= Changes().Length);
        Assert.Equal(Changes().Select(change => ($"{change.Request.Api}", change.What)), executed);
        Assert.Equal(Changes().Select(change => $"{change.Request.Api}"), AuditOf("ann", isAllowed: false).Select(entry => entry.Action));
    }

    [Theory]
    [InlineData(AccessOperation.Alter, 1)]
    [InlineData(AccessOperation.Describe, 0)]
    public async Task The_alarm_of_a_topic_that_a_user_may_not_describe_is_shown_only_if_the_user_may_accept_it(
        AccessOperation onCluster, int count)
    {
        NodeStorage.Of(_node.System).Disposal.SetAside.Add(SetAsideKind.Unchecked, "payments", "records were stored unchecked");
        await _root.CreateAclsAsync([new(ResourceKind.Cluster, AccessRule.ClusterName, false, "User:ann", "*", onCluster, true)]);
        using var ann = AdminOf("ann");

        var metrics = await ann.DescribeMetricsAsync(new(_node.NodeId));

        Assert.Equal(count, metrics!.Alarms.Count);
    }

    [Fact]
    public async Task A_wrapper_with_an_unknown_action_or_two_actions_is_refused()
    {
        var purge = PreviousReleaseRequests.Wrap(new PurgeTrashEntryRequest { EntryId = _hidden, Topic = "orders" })!;
        purge.IncludeMetrics = true;
        DescribeClusterRequest[] wrappers =
            [purge, new() { Trash = new() { Action = 99 } }, new() { Scrub = new() { Action = 99 } }, new() { Rebalance = 99 }];

        foreach (var wrapper in wrappers) Assert.Equal(ErrorCode.InvalidRequest, await SendAsync(_root, wrapper, isWrapped: false));

        Assert.Single((await _root.ListTrashAsync("orders", default)).Items);
    }

    [Theory]
    [InlineData("actorbroker", true)]
    [InlineData("librdkafka", false)]
    [InlineData("apache-kafka-java", false)]
    public async Task Only_the_native_client_is_told_of_keys_that_Kafka_lacks(string software, bool isTold)
    {
        await using var client = await KafkaClient.ConnectAsync(_node);
        var hello = new ApiVersionsRequest { ClientSoftwareName = software, ClientSoftwareVersion = "1" };
        var extensions = Enum.GetValues<ApiKey>().Where(ApiVersions.IsExtension);

        Assert.Equal(isTold ? extensions : [], await BeyondKafkaAsync(version: 3));
        Assert.Empty(await BeyondKafkaAsync(version: 0));    // it has no software name

        async Task<IEnumerable<ApiKey>> BeyondKafkaAsync(short version) =>
            (await client.AskAsync<ApiVersionsResponse>(hello, version)).ApiKeys
                .Select(api => (ApiKey)api.ApiKey).Except(ApiVersions.Served.Keys).Order();
    }

    private static async Task<ErrorCode> SendAsync(BrokerAdmin admin, IRequest request, bool isWrapped)
    {
        var broker = await admin.Brokers.ConnectToAnyAsync(default);
        var response = await broker.RequestAsync<IResponseWithError>(isWrapped ? PreviousReleaseRequests.Wrap(request)! : request);
        return (ErrorCode)response.ErrorCode;
    }

    private static Dictionary<string, string> SettingsOf(string user) =>
        new() { ["security.protocol"] = "sasl_plaintext", ["sasl.username"] = user, ["sasl.password"] = Password };

    /// <summary>The node may be writing the last line.</summary>
    private static string[] LinesOf(string path)
    {
        using var file = new StreamReader(new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite));
        return file.ReadToEnd().Split('\n')[..^1];
    }

    private (IRequest Request, string What)[] Changes() =>
    [
        (new StartScrubRequest { ScrubId = Guid.NewGuid(), BytesPerSecond = ScrubSettings.RateMax }, "scrub all topics"),
        (new CancelScrubsRequest(), "cancel all scrubs"),
        (new RebalanceClusterRequest(), "rebalance by load"),
        (new AcceptAlarmRequest { EntryId = "ended", Topic = "orders" }, "orders: accept alarm ended"),
        (new OpenTrashEntryRequest { EntryId = _hidden, Topic = "orders" }, $"orders: restore trash entry {_hidden}"),
        (new UndeleteTopicRequest { EntryId = _hidden, Topic = "orders", AcceptsLoss = true },
            $"orders: undelete trash entry {_hidden}, also if data is lost"),
        (new PurgeTrashEntryRequest { EntryId = _hidden, Topic = "orders" }, $"orders: purge trash entry {_hidden}"),
    ];

    /// <summary>The entries of DescribeCluster and of the extension requests.</summary>
    private (string Action, string What)[] AuditOf(string user, bool isAllowed) =>
    [
        .. from path in Directory.GetFiles(Path.Combine(_node.DataFolder, "audit"))
           from line in LinesOf(path)
           let entry = JsonNode.Parse(line)!
           where $"{entry["user"]}" == user && (bool)entry["allowed"]! == isAllowed
           where Enum.TryParse<ApiKey>($"{entry["action"]}", out var api) && (api == ApiKey.DescribeCluster || ApiVersions.IsExtension(api))
           select ($"{entry["action"]}", $"{entry["what"]}"),
    ];

    private BrokerAdmin AdminOf(string user) => new(new AdminOptions(_node.Bootstrap) { Security = ClientSecurity.Of(SettingsOf(user)) });
}
