using ActorBroker.Administration;
using ActorBroker.Administration.Lineage;
using ActorBroker.Cli.Lineage;
using ActorBroker.Messages;
using static ActorBroker.Kafka.Messages.DescribeClusterResponse;

namespace ActorBroker.Cli.Tests.Lineage;

public sealed class LineageMapTests
{
    private const sbyte Consumer = 1, Member = 3;
    private const sbyte Http = 1, Copy = 3, Node = 4, Transaction = 5;

    [Fact]
    public void Nodes_are_summed_up_and_generated_client_IDs_are_shown_as_one()
    {
        var facts = Facts(
            "a",
            [Client("a", "shop", 2), Client("a", "job-1"), Client("a", "job-2"), Client("a", "web-1"), Client("a", "web-2")],
            [Client("a", "shop", 3), Client("a", "job-3"), Client("a", "job-4")]);

        Assert.Equal(["job-* > a 4", "shop > a 5", "web-1 > a 1", "web-2 > a 1"], Edges(facts));
    }

    [Fact]
    public void Selection_follows_applications_and_cycles_and_leaves_out_side_branches()
    {
        var facts = Facts(
            "raw clean side other",
            [
                Client("raw", "source"), Client("clean", "app-producer"), Client("raw", "fixer"), Client("other", "rdkafka"),
                Client("clean", "fixer", role: Consumer), Client("side", "source"),
            ]) with
        { Groups = [Group("app", "raw", "app-consumer"), Group("audit", "raw", "rdkafka")] };

        Assert.Equal(
            [
                "fixer > fixer", "app > app-producer", "app-producer > clean 1", "fixer > raw 1", "source > raw 1", "clean > fixer 1",
                "raw > app", "raw > audit",
            ],
            Edges(facts, "clean"));
        Assert.Equal(["rdkafka > other 1"], Edges(facts, "other"));
        var text = new LineageText(LineageBuilder.Build(facts, "clean")!, default).Lines().ToList();
        Assert.Equal(2, text.Count(line => line.Contains("topic clean [cycle]", StringComparison.Ordinal)));
        Assert.Contains("A change to its schema can break 1 reader: consumer fixer (user u).", text);
        Assert.Contains("Through them it reaches 1 topic: raw.", text);
    }

    [Fact]
    public void The_tool_is_a_reader_only_in_a_group()
    {
        var facts = Facts("a", [Client("a", CommandLine.Name), Client("a", CommandLine.Name, role: Consumer)]);

        Assert.Equal(["actorbroker > a 1"], Edges(facts));
        Assert.Equal(["actorbroker > a 1", "a > tail"], Edges(facts with { Groups = [Group("tail", "a", CommandLine.Name)] }));
    }

    [Fact]
    public void Transactions_link_a_group_to_a_producer_with_a_default_client_ID()
    {
        var facts = Facts("in out", [Client("out", "rdkafka"), Client("in", "rdkafka", 0, Member, Transaction, "etl")]) with
        {
            Groups = [Group("etl", "in", "rdkafka")],
        };

        Assert.Equal("transactions", LineageBuilder.Build(facts, "in")!.Edges.Single(edge => edge.From == "group:etl").Reason);
    }

    [Fact]
    public void Members_are_not_listed_again_but_another_user_with_their_client_ID_is()
    {
        var other = Client("a", "rdkafka", 7, Consumer);
        other.User = "other";
        var facts = Facts("a", [Client("a", "rdkafka", 1, Consumer), Client("a", "rdkafka", 0, Member, owner: "g"), other]) with
        {
            Groups = [Group("g", "a", "rdkafka")],
        };

        Assert.Equal(["a > rdkafka 7", "a > g"], Edges(facts));
    }

    [Fact]
    public void Tool_that_only_resets_offsets_is_no_member()
    {
        var facts = Facts("a b", [Client("a", "tool", 0, Member, owner: "g"), Client("b", "tool")]) with
        {
            Groups = [Group("g", "a", "app")],
        };

        Assert.Equal(["a > g"], Edges(facts, "a"));
    }

    [Fact]
    public void Connectors_links_and_tables_take_the_traffic_of_the_nodes_own_clients()
    {
        var facts = Facts(
            "cdc copied browsed",
            [
                Client("cdc", "node-1", 4, path: Node, owner: "__connect.main.db.0-of-2"), Client("cdc", "node-2", 3, Consumer, Node),
                Client("copied", "node-1", 9, path: Copy), Client("browsed", "node-1", 1, Consumer, Node),
            ]) with
        {
            Connectors =
            [
                new("main", "db", "postgres", "Running", null),
                new("main", "table-cdc-1", "table", "Running", 5) { Reads = ["cdc"] },
                new("main", "table-hidden-1", "table", "Running", 5) { Reads = ["hidden"] },
                new("main", "old", "link", "Running", 8) { Copies = new Dictionary<string, long?> { ["copied"] = 8 } },
            ],
        };

        var map = LineageBuilder.Build(facts)!;
        Assert.Equal(["db > cdc 4", "old > copied 9", "cdc > cdc 3"], Edges(facts));
        Assert.Equal([null, 8, 5], map.Edges.Select(edge => edge.Lag));
        Assert.DoesNotContain(map.Vertices, vertex => vertex.Name == "hidden");
    }

    [Theory]
    [InlineData(1, "http")]
    [InlineData(2, "all HTTP clients")]
    public void Violations_over_HTTP_go_to_a_user_only_if_it_is_the_only_one(int users, string name)
    {
        var own = Client("a", "node-1", users, path: Node);
        own.Violations = 3;
        var callers = Enumerable.Range(0, users).Select(user => new ClientData
        {
            Topic = "a",
            Path = Http,
            User = $"u{user}",
            ClientId = "http",
            RecordsPerSecond = 1,
        });

        var map = LineageBuilder.Build(Facts("a", [own, .. callers]))!;

        var blamed = map.Edges.Single(edge => edge.Violations?.Records == 3).From;
        Assert.Equal(name, map.Vertices.Single(vertex => vertex.Id == blamed).Name);
        Assert.Equal((users, users), (map.Edges.Sum(edge => edge.Rate), map.Vertices.Single(vertex => vertex.Name == "a").Rate));
    }

    [Fact]
    public void Schemas_are_named_by_the_topics_subject_and_binary_keys_are_left_out()
    {
        var (guid, client) = (Guid.NewGuid(), Client("a", "app"));
        client.Schemas =
        [
            new() { SchemaId = 7 }, new() { SchemaGuid = guid }, new() { SchemaId = 99 }, new() { SchemaId = 9 }, new(),
            new() { IsKey = true, SchemaId = 1234 },
        ];
        var facts = Facts("a", [client]) with
        {
            Versions = [new("A-value", 4, 7), new("a-value", 1, 7), new("a-value", 2, 8, guid), new("shop.Order", 1, 9)],
        };

        var map = LineageBuilder.Build(facts)!;

        Assert.Equal(
            "v1 (latest v2), v2, ID 99, shop.Order v1, no schema ID", LineageLabels.Of(map.Edges[0].Schemas, map.Vertices[^1]));
    }

    [Fact]
    public async Task Registry_is_read_in_pages_that_it_accepts()
    {
        var versions = await SchemaVersions.ReadAsync(
            (query, _) =>
            {
                var (offset, limit) = (Number(query("offset")), Number(query("limit")));
                var page = Enumerable.Range(1, 250).Skip(offset).Take(limit).Select(id => $$"""{"subject":"s","version":1,"id":{{id}}}""");
                return Task.FromResult(limit > 200 ? (400, "{}") : (200, $"[{string.Join(',', page)}]"));
            },
            default);

        Assert.Equal(Enumerable.Range(1, 250), versions.Select(version => version.Id));
        await Assert.ThrowsAsync<AdministrationException>(
            () => SchemaVersions.ReadAsync((_, _) => Task.FromResult((200, "[{}]")), default));

        static int Number(string? text) => int.Parse(text!, System.Globalization.CultureInfo.InvariantCulture);
    }

    [Fact]
    public void Names_stay_text_in_terminals_and_in_Mermaid()
    {
        var client = Client("a", "x\"]\n\e[2J<b>`_%%{|direction TB");
        (client.Violations, client.Violation) = (1, "field \e[2J");
        var facts = Facts("a", [client]) with { Warnings = ["Node 2 \"is\" offline."] };

        foreach (var topic in new[] { null, "a" })
        {
            Assert.DoesNotContain(new LineageText(LineageBuilder.Build(facts, topic)!, default).Lines(), line => line.Any(char.IsControl));
        }

        Assert.Equal(
            [
                "flowchart LR",
                "  v0[\"producer x#34;#93;#92;u000a#92;u001b#91;2J#60;b#62;#96;#95;#37;#37;#123;#124;direction#32;TB (user u)\"]",
                "  v1([\"topic a\"])",
                "  v0 -->|\"1/s, 1 violation\"| v1",
                "  warning0>\"Node 2 #34;is#34; offline.\"]",
            ],
            MermaidChart.Lines(LineageBuilder.Build(facts)!));
    }

    [Fact]
    public void Chain_of_a_thousand_topics_has_a_narrow_tree()
    {
        var numbers = Enumerable.Range(0, 1000).ToList();
        var facts = Facts(
            string.Join(' ', numbers.Select(i => $"t{i}")),
            [.. numbers.SelectMany(i => new[] { Client($"t{i}", $"app{i}", role: Consumer), Client($"t{i}", $"app{i - 1}") })]);

        var map = LineageBuilder.Build(facts, "t0")!;
        var lines = new LineageText(map, default).Lines().ToList();

        Assert.Contains(lines, line => line.Contains("2997: topic t999", StringComparison.Ordinal));
        Assert.All(lines.Where(line => line.StartsWith(' ')), line => Assert.InRange(line.Length, 0, 140));
        Assert.NotNull(MermaidChart.WhyTooLarge(map));
    }

    private static ClientData Client(string topic, string id, double rate = 1, sbyte role = 0, sbyte path = 0, string? owner = null) =>
        new() { Topic = topic, User = "u", ClientId = id, RecordsPerSecond = rate, Role = role, Path = path, Owner = owner };

    private static GroupFacts Group(string id, string topic, string clientId) =>
        new(id, IsShare: false, "Stable", new Dictionary<string, long?> { [topic] = 0 }) { Members = [(clientId, topic)] };

    private static LineageFacts Facts(string topics, params ClientData[][] nodes) => new(
        topics.Split(' ').ToHashSet(),
        nodes.Index().ToDictionary(
            node => new NodeId(node.Index), node => new ClientsData { HasAllNames = true, Entries = [.. node.Item] }));

    private static List<string> Edges(LineageFacts facts, string? topic = null)
    {
        var map = LineageBuilder.Build(facts, topic)!;
        var names = map.Vertices.ToDictionary(vertex => vertex.Id, vertex => vertex.Name);
        return [.. map.Edges.Select(edge => $"{names[edge.From]} > {names[edge.To]} {edge.Rate}".TrimEnd())];
    }
}
