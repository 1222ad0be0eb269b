using System.Text.Json;
using ActorBroker.Administration;
using ActorBroker.Administration.Doctor;
using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Kafka;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Cli.Tests.Doctor;

public sealed class DoctorTests
{
    [Fact]
    public async Task Suggested_commands_resolve_the_findings()
    {
        await using var node = await BrokerNode.StartAsync();
        Assert.StartsWith("1 node, 0 topics, 0 groups: ", (await RunAsync("doctor")).Ok().Lines[^1], StringComparison.Ordinal);
        (await RunAsync("topics create orders")).Ok();
        (await RunAsync("produce orders", "a\nb\nc\n")).Ok();
        using var admin = new BrokerAdmin(node.Bootstrap);
        await admin.AlterGroupOffsetsAsync("idle", new Dictionary<TopicPartition, Offset> { [new("orders", 0)] = new(1) });
        (await RunAsync("topics create payments --config min.insync.replicas=2")).Ok();
        (await RunAsync("groups retry billing --delays 1s")).Ok();
        (await RunAsync("topics delete billing.dead-letters")).Ok();

        var unhealthy = await RunAsync("doctor --json");

        Assert.Equal((1, ""), (unhealthy.ExitCode, unhealthy.Error));
        Assert.Equal(["problem no-dead-letter-topic", "problem min-in-sync-unreachable", "advice nobody-reads"], KindsOf(unhealthy));
        foreach (var finding in FindingsOf(unhealthy))
        {
            (await CliRun.OfAsync(finding.GetProperty("command").GetString()!.Split(' ')[1..])).Ok();
        }

        Assert.Empty(KindsOf((await RunAsync("doctor --json")).Ok()));

        await admin.AlterGroupOffsetsAsync("it's late", new Dictionary<TopicPartition, Offset> { [new("orders", 0)] = Offset.Zero });
        await admin.DeleteRecordsAsync(new("orders", 0), new Offset(2));
        (await RunAsync("produce billing.dead-letters", "x\n")).Ok();
        Assert.Equal(["warning records-missed", "warning dead-letters"], KindsOf((await RunAsync("doctor --json")).Ok()));
        Assert.Equal(1, (await RunAsync("doctor --strict")).ExitCode);

        Task<CliRun> RunAsync(string line, string input = "") =>
            CliRun.WithInputAsync(input, [.. line.Split(' '), "-b", node.Bootstrap, "--timeout", "600"]);

        static string[] KindsOf(CliRun run) =>
            [.. FindingsOf(run).Select(finding => $"{finding.GetProperty("severity")} {finding.GetProperty("check")}")];

        // The test does not control how full this machine's disk is.
        static IEnumerable<JsonElement> FindingsOf(CliRun run) =>
            run.Json.Where(finding => finding.GetProperty("check").GetString() != "disk-nearly-full");
    }

    [Fact]
    public async Task A_group_whose_offset_is_past_the_end_of_the_log_is_reported()
    {
        await using var node = await BrokerNode.StartAsync();
        using var admin = new BrokerAdmin(node.Bootstrap);
        await admin.CreateTopicAsync(new NewTopic("orders", 1, 1));
        (await CliRun.WithInputAsync("a\nb\n", "produce", "orders", "-b", node.Bootstrap)).Ok();
        await admin.AlterGroupOffsetsAsync("at-end", new Dictionary<TopicPartition, Offset> { [new("orders", 0)] = new(2) });
        await admin.AlterGroupOffsetsAsync("ahead", new Dictionary<TopicPartition, Offset> { [new("orders", 0)] = new(3) });

        var run = (await CliRun.OfAsync("doctor", "--json", "-b", node.Bootstrap, "--timeout", "600")).Ok();

        var finding = Assert.Single(run.Json, each => each.GetProperty("check").GetString() == "offset-past-end");
        Assert.Contains(
            "group ahead has committed offset 3 in orders-0, which ends at 2", finding.GetProperty("finding").GetString(),
            StringComparison.OrdinalIgnoreCase);
    }

    [Theory]
    [InlineData(1, "123", "123", 2, "")]
    [InlineData(-1, "123", "", 1, "offline: cluster describe")]
    [InlineData(1, "123", "12", 2, "under-replicated: topics describe t")]
    [InlineData(1, "123", "1", 2, "too-few-in-sync: topics alter t --config min.insync.replicas=1")]
    [InlineData(2, "123", "123", 1, "leader-not-preferred: topics elect t")]
    [InlineData(1, "123", "123", 3, "min-in-sync-all: topics alter t --config min.insync.replicas=2")]
    [InlineData(1, "1", "1", 1, "few-replicas: topics alter t --replication-factor 3 --wait")]
    public void A_topic_is_judged_by_its_replicas(int leader, string replicas, string inSync, int minInSync, string found)
    {
        var configs =
            new Dictionary<string, IReadOnlyList<ConfigEntry>> { ["t"] = [new("min.insync.replicas", $"{minInSync}", ConfigSource.Topic)] };

        Assert.Equal(found, Text(TopicChecks.Of(ClusterSamples.Of(ClusterSamples.Topic("t", leader, replicas, inSync)), configs)));
    }

    [Theory]
    [InlineData(ConnectorGoal.Run, ConnectorState.Running, null, null)]
    [InlineData(ConnectorGoal.Run, ConnectorState.Running, "the slot holds 9 GB", "connector-alarm")]
    [InlineData(ConnectorGoal.Run, ConnectorState.Stalled, null, "connector-stalled")]
    [InlineData(ConnectorGoal.Delete, ConnectorState.Failing, null, "connector-failing")]
    [InlineData(ConnectorGoal.Pause, null, null, null)]
    public void A_connector_is_judged_by_its_status(ConnectorGoal goal, ConnectorState? state, string? alarm, string? check)
    {
        var connector = new ConnectorDescription("shop", "postgres", new Dictionary<string, string>()) { Goal = goal };
        var status = state is null ? null : new ConnectorStatus("", "worker", state.Value) { Lag = new(1, "bytes", alarm) };

        Assert.Equal(check, ConnectorChecks.Of(ConnectorCatalog.DefaultGroup, connector, status)?.Check);
    }

    [Fact]
    public void No_election_is_advised_for_a_preferred_leader_with_a_full_disk()
    {
        var sample = ClusterSamples.Of(ClusterSamples.Topic("t", leader: 2))
            .With(new NodeMetrics(new DiskMetrics(1_000, 1, true), 0, [], []));

        Assert.Empty(TopicChecks.Of(sample, new Dictionary<string, IReadOnlyList<ConfigEntry>>()));
    }

    [Fact]
    public void No_election_is_advised_for_a_preferred_leader_that_is_draining()
    {
        var sample = ClusterSamples.Of(ClusterSamples.Topic("t", leader: 2));
        sample = sample with { State = sample.State with { Draining = new HashSet<NodeId> { new(1) } } };

        Assert.Empty(TopicChecks.Of(sample, new Dictionary<string, IReadOnlyList<ConfigEntry>>()));
    }

    [Fact]
    public void No_election_is_advised_for_a_preferred_leader_that_does_not_respond()
    {
        var sample = ClusterSamples.Of(
            ClusterSamples.Topic("t", leader: 2)) with
        { Unresponsive = new Dictionary<NodeId, string> { [new(1)] = "refused" } };

        var findings = TopicChecks.Of(sample, new Dictionary<string, IReadOnlyList<ConfigEntry>>());

        Assert.DoesNotContain(findings, finding => finding.Check == "leader-not-preferred");
    }

    [Fact]
    public void No_election_is_advised_without_a_metadata_leader()
    {
        var sample = ClusterSamples.Of(ClusterSamples.Topic("t", leader: 2));
        var headless = sample with { State = sample.State with { Cluster = sample.State.Cluster with { Controller = NodeId.None } } };

        Assert.Empty(TopicChecks.Of(headless, new Dictionary<string, IReadOnlyList<ConfigEntry>>()));
    }

    [Fact]
    public void Without_a_quorum_the_advice_is_to_start_the_unresponsive_nodes()
    {
        var sample = ClusterSamples.Of(
            ClusterSamples.Topic("t"), ClusterSamples.Topic("well", leader: 3, replicas: "3")) with
        {
            Unresponsive = new Dictionary<NodeId, string> { [new(1)] = "refused", [new(2)] = "refused" },
        };
        sample = sample with { State = sample.State with { Cluster = sample.State.Cluster with { Controller = NodeId.None } } };

        Finding[] found =
        [
            NodeChecks.Of(sample, ClientSecurity.None).First(),
            .. TopicChecks.Of(sample, new Dictionary<string, IReadOnlyList<ConfigEntry>>()),
        ];

        Assert.Equal("no-metadata-leader: doctor; offline: topics describe t", Text(found));
        Assert.All(found, finding => Assert.StartsWith("start nodes 1, 2", finding.Remedy, StringComparison.Ordinal));
    }

    [Fact]
    public async Task The_verdict_counts_the_checks_that_could_not_be_made()
    {
        await using var cluster = new FakeCluster();
        cluster.Missing.UnionWith([ApiKey.ListGroups, ApiKey.ListTransactions]);

        Assert.Matches(@", \d checks not made$", (await cluster.RunAsync("doctor --timeout 3")).Lines[^1]);
    }

    [Fact]
    public void Nodes_are_judged_by_their_presence_their_disk_and_their_address()
    {
        var healthy = ClusterSamples.Of(ClusterSamples.Topic("t", replicas: "12"));
        var nodes = healthy.State.Cluster.Nodes;

        Assert.Equal("", Check(healthy.With(Metrics(free: 500))));
        Assert.Equal("node-away: cluster decommission 3 --wait", Check(Among(nodes[0], nodes[1], nodes[2] with { IsFenced = true })));
        Assert.Equal(
            "two-nodes: cluster nodes; open-to-strangers: security init closed --node a --node 127.0.0.1",
            Check(Among(nodes[0] with { Host = "a" }, nodes[1])));
        Assert.Equal(
            "node-silent: cluster nodes", Check(healthy with { Unresponsive = new Dictionary<NodeId, string> { [new(2)] = "refused" } }));
        Assert.Equal(
            "node-draining: cluster drain 2 --wait",
            Check(healthy with { State = healthy.State with { Draining = new HashSet<NodeId> { new(2) } } }));
        Assert.Equal(
            "node-draining: cluster drain 2 --undo; node-drained: cluster drain 3 --undo",
            Check(healthy with { State = healthy.State with { Draining = new HashSet<NodeId> { new(2), new(3) } } }));
        Assert.Equal("disk-nearly-full: topics alter t --config retention.bytes=200 --purge", Check(healthy.With(Metrics(free: 99))));
        Assert.Equal("disk-full: cluster drain 1 --wait", Check(healthy.With(Metrics(free: 1, bytes: 10))));
        Assert.Equal("storage-error: cluster drain 1 --wait", Check(healthy.With(Metrics(free: 500, isFenced: true))));
        Assert.Equal("object-store: doctor", Check(healthy.With(Metrics(free: 500) with { ObjectStoreProblem = "403" })));
        Assert.Equal("clock: doctor", Check(healthy.With(Metrics(free: 500) with { ClockProblem = "the clock of node 1 is 6 s ahead" })));
        var slowDisk = Metrics(free: 500) with { SlowDisk = "the disk of node 1 is slow" };
        Assert.Equal("slow-disk: cluster drain 1 --wait", Check(healthy.With(slowDisk)));
        BrokenLinkMetrics[] links = [new() { Node = new(2), IsAkkaPort = true }, new() { Node = new(2), Relay = new(3) }];
        Assert.Equal("akka-link-broken: doctor", Check(healthy.With(Metrics(free: 500) with { BrokenLinks = links[..1] })));
        Assert.Equal("kafka-link-broken: doctor", Check(healthy.With(Metrics(free: 500) with { BrokenLinks = links[1..] })));
        var expired = Metrics(free: 500) with { Notices = [("certificate-expired", "1", "node 1's certificate expired")] };
        Assert.Equal("certificate-expired: doctor", Text(NoticeChecks.Of(healthy.With(expired))));
        var lossy = Metrics(free: 500) with
        {
            Alarms = [new() { Kind = "possible-loss", Topic = "t", EntryId = "1", Text = "t-0 may have lost records" }],
            Notices = [("possible-loss", "t", "t-0 may have lost records")],    // as a node of 1.5.0 repeats it
        };
        Assert.StartsWith("possible-loss: alarms accept", Text(AlarmChecks.Of(healthy.With(lossy))), StringComparison.Ordinal);
        Assert.Empty(NoticeChecks.Of(healthy.With(lossy)));
        ReplicaMetrics late = new() { UploadLag = TimeSpan.FromMinutes(6) };
        Assert.Equal("upload-lag: top", Check(healthy.With(Metrics(free: 500) with { Topics = [new("t", 0, 0, 0, 0, [late])] })));
        ReplicaMetrics lost = new() { LostObject = "the object does not exist" };
        Assert.Equal("object-lost: doctor", Check(healthy.With(Metrics(free: 500) with { Topics = [new("t", 0, 0, 0, 0, [lost])] })));

        ClusterSample Among(params NodeDescription[] all) =>
            healthy with { State = healthy.State with { Cluster = healthy.State.Cluster with { Nodes = [.. all] } } };

        static string Check(ClusterSample sample) => Text(NodeChecks.Of(sample, ClientSecurity.None));

        static NodeMetrics Metrics(long free, long bytes = 400, bool isFenced = false) =>
            new(new DiskMetrics(1_000, free, free < 10), 0, [new("t", 0, 0, 0, 0, [new(0, true, isFenced, 0, bytes)])], []);
    }

    [Fact]
    public void Group_is_checked_by_its_subscriptions_and_its_name_is_shell_quoted()
    {
        GroupMember[] members = [new("a", "", "", "", ["t"], [new("t", 0)]), new("b", "", "", "", ["t"], [])];

        var found = GroupChecks.OfMembers(
            new("x'; rm *", "Stable", "consumer", "", [.. members]), new Dictionary<string, int> { ["t"] = 1, ["x'; rm *.retry"] = 1 });

        Assert.Equal(@"retries-unread: groups describe 'x'\''; rm *'; idle-members: topics add-partitions t --total 2", Text(found));
    }

    private static string Text(IEnumerable<Finding> findings) =>
        string.Join("; ", findings.Select(finding => $"{finding.Check}:{finding.CommandLine([])[CommandLine.Name.Length..]}"));
}
