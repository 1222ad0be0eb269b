using System.Net.Sockets;
using System.Text;
using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Messages;

namespace ActorBroker.Connect.Tests.Hosting;

[Collection(nameof(SecuredNode))]
[Trait(Tier.Name, Tier.Integration)]
public sealed class HttpProduceTests(SecuredNode node)
{
    [Fact]
    public async Task One_user_cannot_fill_the_registry()
    {
        for (var number = 0; number < 17; number++) Assert.Equal(200, await RegisterAsync("shop", number));

        Assert.Equal((422, 200), (await RegisterAsync("shop", 17), await RegisterAsync("admin", 17)));
        await node.RequestAsync("admin", "DELETE /subjects/shop-large0");
        await node.RequestAsync("admin", "DELETE /subjects/shop-large0?permanent=true");

        async Task<int> RegisterAsync(string user, int number) => (await node.RequestAsync(
            user, $"POST /subjects/shop-large{number}/versions",
            $$"""{"schemaType":"JSON","schema":"{\"title\":\"{{number}}{{new string('x', 500_000)}}\"}"}""")).Status;
    }

    [Fact]
    public async Task Retry_topic_does_not_bypass_the_ACLs_of_its_dead_letter_topic()
    {
        var admin = node.Administrator.Admin;
        await admin.CreateTopicAsync(new NewTopic("billing.dead-letters"));
        await admin.CreateTopicAsync(new NewTopic("billing.retry", Configs: new Dictionary<string, string> { ["retry.delays"] = "1s" }));
        await admin.CreateAclsAsync([new(ResourceKind.Topic, "billing.retry", false, "User:shop", "*", AccessOperation.Write, true)]);

        Assert.Contains(
            "Write Topic billing.dead-letters",
            (await node.RequestAsync("shop", "POST /topics/billing.retry?header=retry.give-up:1", "x")).Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_user_posts_no_more_than_its_quota()
    {
        await node.Administrator.Admin.SetPasswordAsync("slow", node.Password);
        await node.Administrator.Admin.AlterQuotaAsync(
            [new("user", "slow")], new Dictionary<string, double> { ["producer_byte_rate"] = 100 });
        var record = new string('x', 50_000);

        Assert.Equal(200, (await node.RequestAsync("slow", "POST /topics/for-all-users", record)).Status);
        Assert.Equal(429, (await node.RequestAsync("slow", "POST /topics/for-all-users", record)).Status);
        Assert.Equal(200, (await node.RequestAsync("shop", "POST /topics/for-all-users", record)).Status);
    }

    [Fact]
    public async Task Records_are_stored_as_they_were_sent_and_a_broken_batch_is_not()
    {
        Assert.Equal(
            (200, """{"partition":0,"offset":0}"""), await node.RequestAsync("wide", "POST /topics/shop-in?key=a&header=from:x:y", "tea"));
        Assert.Equal(
            400,
            (await node.RequestAsync(
                "shop", "POST /topics/shop-in?batch", """[{"key":"no","value":1},{"value":2,"partition":1}]""")).Status);
        Assert.Equal(
            (200, """[{"partition":0,"offset":1},{"partition":0,"offset":2},{"partition":0,"offset":3}]"""),
            await node.RequestAsync(
                "shop", "POST /topics/shop-in?batch",
                """[{"key":"b","value":{"n": 1},"headers":{"h":"ü"}},{"key":7,"value":"gone"},{"key":7,"value":null}]"""));
        Assert.Equal(
            200, (await node.RequestAsync("shop", "POST /topics/shop-in?batch=base64", """[{"key":"Yw==","value":"bWlsaw=="}]""")).Status);

        var stored = await new CompactedTopic(node.Administrator, "shop-in").ReadAsync(waitsForTransactions: false, default);
        Assert.Equal(
            ["a tea from=x:y", """b {"n": 1} h=ü""", "c milk "],
            stored.Values.Select(
                each =>
                    $"{each.Key} {each.Value} "
                        + $"{string.Concat(each.Headers.Select(header => $"{header.Key}={Encoding.UTF8.GetString(header.Value!)}"))}")
                            .Order());
    }

    [Theory]
    [InlineData(null, "POST /topics/for-all-users", "", 401)]
    [InlineData(null, "GET /subjects", "", 401)]
    [InlineData("shop", "POST /topics/shop-new", "", 403)]
    [InlineData("admin", "POST /topics/__schemas", "", 403)]
    [InlineData("admin", "POST /topics/__connect.main.descriptions", "", 403)]
    [InlineData("admin", "GET /topics/t", "", 404)]
    [InlineData("admin", "POST /topics/a%20b", "", 400)]
    [InlineData("admin", "POST /topics/t?kee=1", "", 400)]
    [InlineData("admin", "POST /topics/t?batch", "{}", 400)]
    [InlineData("admin", "POST /topics/t?batch", """[{"key":"a"}]""", 400)]
    [InlineData("admin", "POST /topics/t?batch", """[{"value":"\ud800"}]""", 400)]
    public async Task Rejected_request_returns_an_error_code_and_a_message(string? user, string line, string body, int status)
    {
        var response = await node.RequestAsync(user, line, body);
        Assert.StartsWith($"{{\"error_code\":{status},\"message\":", response.Body, StringComparison.Ordinal);
        Assert.Equal(status, response.Status);
    }

    [Fact]
    public async Task Sizes_have_limits()
    {
        await node.Administrator.Admin.CreateTopicAsync(
            new("small", Configs: new Dictionary<string, string> { ["max.message.bytes"] = "2000" }));
        Assert.Equal(413, (await node.RequestAsync("admin", "POST /topics/small", new string('x', 3000))).Status);
        Assert.Equal(413, (await node.RequestAsync("admin", "POST /subjects/s/versions", new string('x', (1024 * 1024) + 1))).Status);
    }

    [Fact]
    public async Task Excess_requests_get_429_while_other_users_are_served()
    {
        const int Length = 1_000_000;
        var credentials = Convert.ToBase64String(Encoding.UTF8.GetBytes($"shop:{node.Password}"));
        var unfinished = Encoding.ASCII.GetBytes(
            $"POST /topics/shop-in HTTP/1.1\r\nHost: localhost\r\nAuthorization: Basic {credentials}\r\nContent-Length: {Length}\r\n\r\n"
                + $"{new string('x', Length / 50)}");
        var callers = Enumerable.Range(0, 17).Select(_ => new TcpClient("127.0.0.1", new Uri(node.Url).Port)).ToList();
        try
        {
            foreach (var caller in callers) await caller.GetStream().WriteAsync(unfinished);
            var first = await Task.WhenAny(callers.Select(caller => new StreamReader(caller.GetStream()).ReadLineAsync()));
            Assert.StartsWith("HTTP/1.1 429", await first, StringComparison.Ordinal);
            Assert.Equal(200, (await node.RequestAsync(null, "GET /health/ready")).Status);
            Assert.Equal(200, (await node.RequestAsync("admin", "GET /schemas/types")).Status);
        }
        finally
        {
            callers.ForEach(caller => caller.Dispose());
        }

        await Eventually.TrueAsync(
            async () => (await node.RequestAsync("shop", "GET /schemas/types")).Status == 200, ConnectHarness.TimeLimit);
    }

    [Fact]
    public async Task Unauthorized_and_cross_origin_requests_write_nothing()
    {
        Assert.Equal(403, (await node.RequestAsync("admin", "POST /topics/wages", "1", "https://example.com")).Status);
        Assert.Equal(401, (await node.RequestAsync("unknown", "POST /topics/wages", "1")).Status);
        Assert.Equal(403, (await node.RequestAsync("shop", "POST /topics/wages", "1")).Status);
        Assert.Null(await node.Administrator.Admin.FindTopicAsync("wages"));
        await node.AuditedAsync("unknown", "wrong user or password");
        await node.AuditedAsync("shop", "Write Topic wages");
    }
}
