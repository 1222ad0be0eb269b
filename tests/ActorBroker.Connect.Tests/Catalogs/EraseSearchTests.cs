using System.Text.Json.Nodes;
using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;
using ActorBroker.Connect.Tests.Hosting;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Connect.Tests.Catalogs;

/// <summary>What <c>erase</c> finds in a table, and what the HTTP API finds under a key's schema.</summary>
[Collection(nameof(CatalogNode))]
[Trait(Tier.Name, Tier.Integration)]
public sealed class EraseSearchTests(SecuredNode node)
{
    [Theory]
    [InlineData("direct", "--field", "user.id=ann")]
    [InlineData("key", "a", "c")]
    [InlineData("catalog", "--field", "user.id=ann")]
    public async Task Rows_that_only_the_table_has_are_found_and_erased(string way, params string[] selection)
    {
        var topic = $"history_{way}";
        await node.CreateTableAsync(
            topic, "append", ("a", """{"user":{"id":"ann"}}"""), ("b", """{"user":{"id":"bob"}}"""), ("c", """{"user":{"id":"ann"}}"""));
        await node.Administrator.Admin.DeleteRecordsAsync(new TopicPartition(topic, 0), new Offset(3));
        string[] access = way == "catalog" ? ["--catalog", $"{node.Url}/iceberg"] : [];

        var erased = (await EraseAsync("admin", [topic, .. selection, .. access, "--yes", "--wait", "--json"])).Ok().Json.Single();

        Assert.Equal((0, 2), (erased.GetProperty("records").GetInt64(), erased.GetProperty("tableRows").GetInt64()));
        Assert.DoesNotContain("the table", erased.GetProperty("otherCopies").GetRawText(), StringComparison.Ordinal);
        Assert.Equal(["k", "b"], (await node.QueryAsync("admin", $"select decode(_key) as k from {topic}")).Ok().Lines);
    }

    [Fact]
    public async Task A_field_is_found_in_a_widened_column_and_without_a_column_and_the_cache_of_queries_is_emptied()
    {
        var (name, catalog) = (new string('n', 300), $"{node.Url}/iceberg");
        var cache = Path.Combine(node.Process.Folder, "it's [a] cache");
        await node.CreateTableAsync("odd", "append", ("a", """{"id":7}"""), ("b", """{"id":8}"""));
        await node.CommitAsync("odd", ("c", """{"id":"7"}"""), ("d", $$"""{"{{name}}":7}"""), ("e", """[{"id":7}]"""));
        await node.Administrator.Admin.DeleteRecordsAsync(new TopicPartition("odd", 0), new Offset(5));
        (await node.QueryAsync("admin", "select count(*) from odd", "--catalog", catalog)).Ok();
        Assert.NotEmpty(Directory.GetDirectories(cache, "table-odd-*", SearchOption.AllDirectories));

        (await EraseAsync("admin", ["odd", "--field", "id=7", "--field", $"{name}=7", "--yes", "--wait", "--cache", cache])).Ok();

        Assert.Empty(Directory.GetDirectories(cache, "table-odd-*", SearchOption.AllDirectories));
        Assert.Equal(["k", "b"], (await node.QueryAsync("admin", "select decode(_key) as k from odd")).Ok().Lines);
    }

    [Fact]
    public async Task A_value_that_only_a_replaced_row_has_selects_its_key()
    {
        await node.CreateTableAsync("replaced", "upsert", ("a", """{"mail":"old"}"""), ("b", """{"mail":"bob"}"""));
        await node.CommitAsync("replaced", ("a", """{"mail":"new"}"""));
        await node.Administrator.Admin.DeleteRecordsAsync(new TopicPartition("replaced", 0), new Offset(3));

        (await EraseAsync("admin", ["replaced", "--field", "mail=old", "--yes", "--wait"])).Ok();

        Assert.Equal(["mail", "bob"], (await node.QueryAsync("admin", "select mail from replaced")).Ok().Lines);
    }

    [Fact]
    public async Task A_table_that_cannot_be_searched_stops_a_field_but_not_a_key()
    {
        await node.CreateTableAsync("guarded", "append", ("a", """{"id":1}"""), ("b", """{"id":2}"""));
        await node.AddReaderAsync("officer", "guarded");
        await AllowAsync("officer", "guarded", AccessOperation.Delete, AccessOperation.DescribeConfigs);
        string[] byField = ["guarded", "--field", "id=1", "--yes"];

        var refused = await Eventually.GetAsync(
            () => EraseAsync("officer", byField), run => !run.Error.Contains("DescribeConfigs on topic", StringComparison.Ordinal));
        var unknown = await EraseAsync("officer", ["guarded", "unused"]);

        Assert.Contains("give --catalog", refused.FailedWith(1).Error, StringComparison.Ordinal);
        Assert.Contains("it is unknown whether", unknown.FailedWith(1).Error, StringComparison.Ordinal);
        (await EraseAsync("officer", [.. byField, "--catalog", $"{node.Url}/iceberg"])).Ok();
    }

    [Fact]
    public async Task Delete_is_enough_to_erase_a_key_that_the_index_knows()
    {
        await CreateIndexedAsync("blind");
        await node.SendAsync("blind", ("ann", "1"));
        await node.Administrator.Admin.SetPasswordAsync("deleter", node.Password);
        await AllowAsync("deleter", "blind", AccessOperation.Delete);

        await Eventually.GetAsync(() => EraseAsync("deleter", ["blind", "ann", "--wait"]), run => run.ExitCode == 0);

        Assert.Null(await node.Administrator.Keys("blind").GetAsync("ann"u8.ToArray()));
    }

    [Fact]
    public async Task The_HTTP_API_reads_and_erases_an_Avro_key_by_its_JSON()
    {
        const string Schema = """{"type":"record","name":"Key","fields":[{"name":"id","type":"int"}]}""";
        const string Key = "/topics/avro/keys/%7B%22id%22:7%7D";
        await CreateIndexedAsync("avro");
        var registered = await node.RequestAsync("admin", "POST /subjects/avro-key/versions", $"{new JsonObject { ["schema"] = Schema }}");
        await node.RequestAsync("admin", $"PUT /topics/avro/keys/00{(int)JsonNode.Parse(registered.Body)!["id"]!:x8}0e?hex", "seven");

        Assert.Equal((200, "seven"), await node.RequestAsync("admin", $"GET {Key}"));
        Assert.Contains("seven", (await node.RequestAsync("admin", $"GET {Key}/history")).Body, StringComparison.Ordinal);
        Assert.Equal(404, (await node.RequestAsync("admin", "POST /topics/avro/keys/%7B%22id%22:7,%22other%22:1%7D/erase")).Status);
        Assert.Equal(202, (await node.RequestAsync("admin", $"POST {Key}/erase")).Status);
        Assert.Equal(404, (await node.RequestAsync("admin", $"GET {Key}")).Status);
    }

    private Task CreateIndexedAsync(string topic) =>
        node.Administrator.Admin.CreateTopicAsync(new(topic, 1, Configs: new Dictionary<string, string> { ["key.index"] = "true" }));

    private Task AllowAsync(string user, string topic, params AccessOperation[] operations) => node.Administrator.Admin.CreateAclsAsync(
        [.. operations.Select(operation => new AccessRule(ResourceKind.Topic, topic, false, $"User:{user}", "*", operation, true))]);

    private async Task<CliRun> EraseAsync(string user, string[] arguments)
    {
        var config = Path.Combine(node.Process.Folder, $"erasing-{user}.properties");
        var administrators = await File.ReadAllTextAsync(Path.Combine(node.Process.Folder, "client.properties"));
        var users = administrators.Replace("username=admin", $"username={user}", StringComparison.Ordinal);
        await File.WriteAllTextAsync(config, $"{users}basic.auth.user.info={user}:{node.Password}\n");
        return await CatalogNode.RunEngineAsync(["erase", "-b", node.Bootstrap, "-F", config, .. arguments]);
    }
}
