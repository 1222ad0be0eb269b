using System.Net;
using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.WebConsole.Api;
using ActorBroker.WebConsole.Http;
using static ActorBroker.WebConsole.Tests.Support.TestCluster;

namespace ActorBroker.WebConsole.Tests.Api;

[Collection(ConsoleFixture.Name)]
[Trait(Tier.Name, Tier.Integration)]
public sealed class PermissionsTests(ConsoleFixture fixture)
{
    private const string DeadLetters = "w-dead-letters";
    private const string Replay = $"Read Topic {DeadLetters}, Write Topic w2, Write Topic {DeadLetters}.replayed";
    private const string Schema = """{"schema": "\"string\""}""";
    private const string Acls = """[{"principal": "walked", "resource": "Topic", "name": "w", "operation": "Read"}]""";
    private const string Quota = """{"entity": {"user": "walked"}, "limits": {"producer_byte_rate": 100000}}""";

    /// <summary>Each route with a valid request and the permissions that it must need. These repeat the route table on purpose.</summary>
    internal static readonly (string Route, string Path, string? Body, string Permissions)[] RouteCases =
    [
        ("CreateTopics", "topics/w", "{}", "Create Topic w"),
        ("DescribeTopic", "topics/w", null, "Describe Topic w"),
        ("DescribeTopicLineage", "lineage/w", null, "Describe Topic w"),
        ("ListPartitions", "topics/w/partitions", null, "Describe Topic w"),
        ("CreatePartitions", "topics/w/partitions", """{"total": 2}""", "Alter Topic w"),
        ("DescribeConfigs", "topics/w/settings", null, "DescribeConfigs Topic w"),
        ("AlterConfigs", "topics/w/settings", """{"retention.ms": "86400000"}""", "AlterConfigs Topic w"),
        ("PlanConfigs", "topics/w/settings/plan", """{"retention.ms": "1h"}""", "AlterConfigs Topic w, Describe Topic w"),
        ("Produce", "topics/w/records", """{"value": {"text": "secret"}, "partition": 0}""", "Write Topic w"),
        ("SearchRecords", "topics/w/search", "{}", "Read Topic w"),
        ("ReadRecord", "topics/w/partitions/0/records/0", null, "Read Topic w"),
        ("ReadKey", "topics/w-keys/key?key=k", null, "Read Topic w-keys"),
        ("CopyRecords", "topics/w/copy/w2", "{}", "Read Topic w, Write Topic w2"),
        ("PlanOffsets", "groups/g/offsets/w/plan", """{"to": "end"}""", "Describe Group g, Describe Topic w"),
        ("ResetOffsets", "groups/g/offsets/w", """{"0": 1}""", "Read Group g, Read Topic w"),
        ("DescribeGroup", "groups/g", null, "Describe Group g"),
        ("DeleteGroups", "groups/g", null, "Delete Group g"),
        ("ListDeadLetters", $"dead-letters/{DeadLetters}", null, $"Read Topic {DeadLetters}"),
        ("ReadDeadLetter", $"dead-letters/{DeadLetters}/letters/0@0", null, $"Read Topic {DeadLetters}"),
        ("ReplayDeadLetter", $"dead-letters/{DeadLetters}/letters/0@0/replay/w2", "{}", Replay),
        ("ReplayDeadLetters", $"dead-letters/{DeadLetters}/replay/w2", "{}", Replay),
        ("DescribeStream", "streams/w", null, "Read Topic w-members"),
        .. ConnectorRouteCases.All,
        ("ListNodes", "nodes", null, "Describe Cluster"),
        ("ListPlacement", "placement", null, "Describe Cluster"),
        ("DrainNode", "nodes/1/drain", """{"isDrained": false}""", "AlterConfigs Cluster"),
        ("MovePartition", "topics/w/partitions/0/replicas", """{"nodes": [1]}""", "Alter Cluster"),
        ("CancelMove", "topics/w/partitions/0/replicas", null, "Alter Cluster"),
        ("DescribeTable", "topics/w/table", null, "Read Topic w"),
        ("DownloadRecord", "topics/w/partitions/0/records/0/raw", null, "Read Topic w"),
        ("RegisterSchema", "schemas/w-value", Schema, "Write Topic w"),
        ("DescribeSubject", "schemas/w-value", null, "Describe Topic w"),
        ("CheckSchema", "schemas/w-value/check", Schema, "Describe Topic w"),
        ("SetPassword", "users/walked", """{"password": "secret"}""", "Alter Cluster"),
        ("ListUsers", "users", null, "Describe Cluster"),
        ("DeleteUser", "users/walked", null, "Alter Cluster"),
        ("CreateAcls", "acls", Acls, "Alter Cluster"),
        ("DescribeAcls", "acls", null, "Describe Cluster"),
        ("DeleteAcls", "acls/delete", Acls, "Alter Cluster"),
        ("AlterClientQuotas", "quotas", Quota, "AlterConfigs Cluster"),
        ("DescribeClientQuotas", "quotas", null, "DescribeConfigs Cluster"),
        ("DeleteTopics", "topics/w", null, "Delete Topic w"),
    ];

    /// <summary>Routes that need no permission, and show only what the caller may see.</summary>
    internal static readonly string[] Lists =
    [
        "session", "overview", "health", "topics", "groups", "dead-letters", "streams", "connectors", "events", "links", "lineage",
        "schemas", "trash",
    ];

    [Fact]
    public async Task Restoring_needs_Read_on_the_old_topic_and_purging_needs_Delete()
    {
        var cluster = await fixture.SecuredAsync();
        await cluster.CreateAsync("salaries");
        await cluster.SendAsync(Record("salaries", null, "42"));
        await cluster.Admin.DeleteTopicAsync("salaries");
        using var user = await UserAsync(cluster, "restorer", "Describe Topic salaries", "All Topic mine");
        var entry = $"trash/{(await user.GetAsync("trash"))["items"]![0]!["id"]}";

        Assert.Equal(HttpStatusCode.Forbidden, (await user.TryAsync("POST", $"{entry}/restore", new { topic = "mine" })).Status);
        await cluster.Admin.CreateAclsAsync([Rule("restorer", "Read Topic salaries")]);
        Assert.Equal(HttpStatusCode.Forbidden, (await user.TryAsync("POST", $"{entry}/restore", new { topic = "theirs" })).Status);
        Assert.Equal(HttpStatusCode.Forbidden, (await user.TryAsync("DELETE", entry)).Status);
        await user.SendAsync("POST", $"{entry}/restore", new { topic = "mine" });

        Assert.Equal(["42"], await cluster.ValuesAsync("mine"));
        await Eventually.GetAsync(() => AuditOfAsync(cluster, "restorer"), entries => entries.Any(each =>
            each is ("RestoreTrash", true, _) && each.What.EndsWith("salaries as mine: done", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Each_route_needs_exactly_its_permissions_and_changes_are_audited()
    {
        var cluster = await fixture.SecuredAsync();
        await PrepareRouteCasesAsync(cluster);
        using var walker = await UserAsync(cluster, "walker");
        using var anonymous = new ConsoleClient(cluster.Address);
        var routes = RouteTable.All.ToDictionary(route => route.Name);
        var anonymousResponses = await Task.WhenAll(
            RouteCases.Select(step => anonymous.TryAsync(routes[step.Route].Method, step.Path, step.Body)));
        Assert.All(anonymousResponses, response => Assert.Equal(HttpStatusCode.Unauthorized, response.Status));

        foreach (var (name, path, body, permissions) in RouteCases)
        {
            var needed = permissions.Split(", ").Select(permission => Rule("walker", permission)).ToArray();
            await ExpectAsync(isServed: false, []);
            foreach (var lacking in needed)
            {
                await ExpectAsync(isServed: false, [.. needed.Except([lacking]), .. WrongFor(lacking).Except(needed)]);
            }

            await ExpectAsync(isServed: true, needed);

            async Task ExpectAsync(bool isServed, AccessRule[] rules)
            {
                if (rules.Length > 0) await cluster.Admin.CreateAclsAsync(rules);
                var (status, text) = await walker.TryAsync(routes[name].Method, path, body);
                Assert.True(
                    isServed ? (int)status < 300 : status == HttpStatusCode.Forbidden,
                    $"{name} with [{string.Join("; ", rules.AsEnumerable())}]: {status} {text}");
                if (rules.Length > 0) await cluster.Admin.DeleteAclsAsync(rules);
            }
        }

        var audit = await Eventually.GetAsync(
            () => AuditOfAsync(cluster, "walker"), entries => entries.Any(entry => entry is ("DeleteTopics", true, "topic w: done")));
        string[] reading = ["SearchRecords", "PlanOffsets", "PlanConfigs", "PlanConnector", "CheckSchema"];
        Assert.Equal(
            RouteCases.Select(step => step.Route).Where(name => routes[name].Method != "GET").Except(reading),
            audit.Where(entry => entry.IsAllowed && entry.What.EndsWith(": done", StringComparison.Ordinal)).Select(entry => entry.Action));
        Assert.Equal(
            RouteCases.Select(step => step.Route), audit.Where(entry => !entry.IsAllowed).Select(entry => entry.Action).Distinct());
        Assert.Equal(
            ["topic w", "topic w, retention.ms=86400000: done"],
            audit.Where(entry => entry is ("AlterConfigs", true, _)).Select(entry => entry.What));
        Assert.DoesNotContain(audit, entry => entry.What.Contains("secret", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Lists_have_only_what_the_caller_may_see()
    {
        var cluster = await fixture.SecuredAsync();
        await using var hidden = await CreateHiddenAsync(cluster);
        using var administrator = new ConsoleClient(cluster.Address, Administrator);
        using var user = await UserAsync(cluster, "narrow", "Describe Topic shown", "Describe Group shown", "Describe Cluster");

        foreach (var list in Lists.Except(["session"]).Concat(["placement", "groups/shown", "groups?topic=shown"]))
        {
            await Eventually.GetAsync(
                async () => (await administrator.GetAsync(list)).ToJsonString(), text => text.Contains("hidden", StringComparison.Ordinal),
                what: list);
            Assert.DoesNotContain("hidden", (await user.GetAsync(list)).ToJsonString(), StringComparison.Ordinal);
        }

        await Eventually.GetAsync(() => user.GetAsync("groups/shown"), view => (int?)view["group"]!["lag"] == 1);
        Assert.Equal(0, (int)(await user.GetAsync("groups?topic=hidden"))["total"]!);
    }

    [Fact]
    public async Task Write_on_all_topics_allows_no_more_than_at_the_Kafka_port()
    {
        var cluster = await fixture.SecuredAsync();
        foreach (var topic in new[] { "payer.retry", "payer.dead-letters" }) await cluster.CreateAsync(topic);
        using var writer = await UserAsync(cluster, "writer", "Write Topic *");
        await cluster.Admin.CreateAclsAsync([Rule("writer", "Write Topic payer.dead-letters") with { IsAllowed = false }]);

        foreach (var topic in new[] { "__audit", "__schemas", "__connect.main.descriptions", "payer.retry" })
        {
            Assert.Equal(HttpStatusCode.Forbidden, (await writer.TryAsync("POST", $"topics/{topic}/records", "{}")).Status);
        }
    }

    [Fact]
    public async Task Session_needs_the_page_header_and_ends_on_logout_password_change_or_user_removal()
    {
        var cluster = await fixture.SecuredAsync();
        (await UserAsync(cluster, "visitor")).Dispose();
        using var browser = new ConsoleClient(cluster.Address);
        var authentication = new { user = "visitor", password = Password };
        Assert.Equal(
            HttpStatusCode.Unauthorized, (await browser.TryAsync("POST", "session", authentication with { password = "wrong" })).Status);

        await browser.SendAsync("POST", "session", authentication);
        Assert.Equal(HttpStatusCode.Unauthorized, (await browser.TryAsync("GET", "topics")).Status);
        browser.Http.DefaultRequestHeaders.Add(ConsoleSessions.PageHeader, "1");

        Func<Task>[] endings =
        [
            () => browser.SendAsync("DELETE", "session"),
            () => cluster.Admin.SetPasswordAsync("visitor", Password),
            () => cluster.Admin.RemoveUserAsync("visitor"),
        ];
        foreach (var end in endings)
        {
            await browser.SendAsync("POST", "session", authentication);
            Assert.Equal("visitor", $"{(await browser.GetAsync("session"))["user"]}");
            await end();
            Assert.Equal(HttpStatusCode.Unauthorized, (await browser.TryAsync("GET", "topics")).Status);
        }
    }

    [Fact]
    public async Task User_whose_changes_keep_failing_is_throttled_before_they_flood_the_audit_log()
    {
        var cluster = await fixture.SecuredAsync();
        using var user = await UserAsync(cluster, "clumsy", "Create Topic clumsy");
        var (status, text) = await user.TryAsync("POST", "topics/clumsy", """{"partitions": "many"}""");
        Assert.Equal(HttpStatusCode.BadRequest, status);
        Assert.Contains("$.partitions", text, StringComparison.Ordinal);
        Assert.DoesNotContain("BytePositionInLine", text, StringComparison.Ordinal);

        using var throttled = await Eventually.GetAsync(
            () => user.Http.PostAsync(new Uri("topics/clumsy", UriKind.Relative), null),
            response => response.StatusCode == HttpStatusCode.TooManyRequests);

        Assert.True(throttled.Headers.RetryAfter?.Delta >= TimeSpan.FromSeconds(1));
    }

    internal static async Task PrepareRouteCasesAsync(TestCluster cluster)
    {
        foreach (var topic in new[] { "w2", "w-members", DeadLetters, $"{DeadLetters}.replayed" }) await cluster.CreateAsync(topic);
        await KeyTests.CreateIndexedAsync(cluster, "w-keys");
        await cluster.SendAsync(Record(DeadLetters, "k", "v"));
        await new ConnectorCatalog(cluster.Client)
            .PutAsync(new("w", "files", new Dictionary<string, string>()) { Goal = ConnectorGoal.Pause });
    }

    /// <summary>Puts something named "hidden" into each of the <see cref="Lists"/>.</summary>
    internal static async Task<IAsyncDisposable> CreateHiddenAsync(TestCluster cluster)
    {
        foreach (var topic in new[] { "shown", "hidden", "hidden-members", "hidden-dead-letters" }) await cluster.CreateAsync(topic);
        await cluster.CreateAsync("hidden-deleted");
        await cluster.Admin.DeleteTopicAsync("hidden-deleted");
        await cluster.SendAsync(Record("shown", null, "a"), Record("hidden", null, "b"));
        Dictionary<TopicPartition, Offset> offsets = new() { [new("shown", 0)] = Offset.Zero, [new("hidden", 0)] = Offset.Zero };
        await cluster.Admin.AlterGroupOffsetsAsync("shown", offsets);
        await cluster.Admin.AlterGroupOffsetsAsync("hidden", offsets);
        await new ConnectorCatalog(cluster.Client, "others").PutAsync(new("hidden", "link", new Dictionary<string, string>()));
        using var administrator = new ConsoleClient(cluster.Address, Administrator);
        await administrator.SendAsync("POST", "schemas/hidden-value", Schema);
        var consumer = cluster.Client.CreateConsumer<string, string>(new() { GroupId = "hidden-reader" });
        consumer.Subscribe("hidden");
        return consumer;
    }

    /// <param name="permissions">Such as <c>Read Topic orders</c>.</param>
    internal static async Task<ConsoleClient> UserAsync(TestCluster cluster, string user, params string[] permissions)
    {
        await cluster.Admin.SetPasswordAsync(user, Password);
        if (permissions.Length > 0) await cluster.Admin.CreateAclsAsync([.. permissions.Select(permission => Rule(user, permission))]);
        return new ConsoleClient(cluster.Address, user);
    }

    internal static AccessRule Rule(string user, string permission)
    {
        var words = permission.Split(' ');
        var name = words.ElementAtOrDefault(2) ?? AccessRule.ClusterName;
        return new(
            Enum.Parse<ResourceKind>(words[1]), name, IsPrefix: false, $"User:{user}", "*", Enum.Parse<AccessOperation>(words[0]),
            IsAllowed: true);
    }

    /// <summary>ACLs that must not suffice: all operations on another resource, and those on this one that do not imply the required
    /// one.</summary>
    internal static IEnumerable<AccessRule> WrongFor(AccessRule permission) => AccessRule.OperationsOn(permission.Resource)
        .Where(other => other != permission.Operation && permission.Operation switch
        {
            AccessOperation.Describe =>
                other is not (AccessOperation.Read or AccessOperation.Write or AccessOperation.Delete or AccessOperation.Alter),
            AccessOperation.DescribeConfigs => other != AccessOperation.AlterConfigs,
            _ => true,
        })
        .Select(other => permission with { Operation = other })
        .Append(
            permission with
            {
                Resource = permission.Resource == ResourceKind.Cluster ? ResourceKind.Topic : permission.Resource,
                Name = "another",
                Operation = AccessOperation.All,
            });

    internal static async Task<(string Action, bool IsAllowed, string What)[]> AuditOfAsync(TestCluster cluster, string user) =>
    [
        .. (cluster.Nodes[0].Topics.ContainsKey("__audit") ? await cluster.ValuesAsync("__audit") : [])
            .Select(line => JsonNode.Parse(line)!)
            .Where(entry => $"{entry["user"]}" == user && $"{entry["action"]}" != "Login")
            .Select(entry => ($"{entry["action"]}", (bool)entry["allowed"]!, $"{entry["what"]}")),
    ];
}
