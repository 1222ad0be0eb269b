using System.Text;
using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;
using ActorBroker.Connect.Schemas;

namespace ActorBroker.Connect.Tests.Mirror;

[Trait(Tier.Name, Tier.Integration)]
public sealed class MigrateTests
{
    [Fact]
    public async Task Plan_start_and_promote_bring_records_and_the_schemas_of_a_Confluent_registry()
    {
        await using var sourceCluster = await ConnectHarness.StartAsync();
        await using var targetCluster = await ConnectHarness.StartAsync();
        await sourceCluster.ProduceAsync("orders", ("1", "a"), ("2", "b"));
        await sourceCluster.Client.Admin.SetPasswordAsync("shop", "a long password");
        await sourceCluster.ProduceAsync(
            "_schemas",
            ("""{"keytype":"NOOP","magic":0}""", null),
            Schema("orders-value", 3, 41, "int"),
            Schema("orders-value", 4, 77, "string"),
            Schema("old-value", 1, 5, "long"),
            Schema("erased-value", 1, 6, "float"),
            (Schema("erased-value", 1, 6, "float").Key, null),
            ("""{"keytype":"DELETE_SUBJECT","subject":"old-value"}""", """{"subject":"old-value","version":1}"""),
            ("""{"keytype":"CONFIG","subject":"orders-value"}""", """{"compatibilityLevel":"NONE"}"""));
        string[] source = ["--from", sourceCluster.Node.Bootstrap, "--topics", "orders"];

        var plan = (await MigrateAsync(targetCluster, ["plan", .. source])).Ok().Output;
        Assert.Matches(@"orders +1 +2 +\d+ \w+ +ok", plan);
        Assert.Contains("not copied: the passwords of shop", plan);
        Assert.Null(await targetCluster.Client.Admin.FindTopicAsync("orders"));

        Assert.Matches(
            "orders +following +0", (await MigrateAsync(targetCluster, ["start", .. source, "--set", "interval=100ms"])).Ok().Output);
        await targetCluster.StatusAsync((await targetCluster.Catalog.ListAsync())["link"], status => status.Records == 2);
        var promoted = (await MigrateAsync(targetCluster, "promote", "--quiet-period", "0")).Ok();
        await targetCluster.ProduceAsync("orders", ("3", "c"));

        Assert.Matches("orders +promoted", promoted.Output);
        Assert.DoesNotContain("schema", promoted.Error);
        Assert.Empty(await targetCluster.Catalog.ListAsync());
        Assert.Equal(
            ["0 a", "1 b", "2 c"], (await targetCluster.ReadAsync("orders", 3)).Select(record => $"{record.Offset} {record.Value}"));
        Assert.Equal("""["orders-value"]""", await RegistryAsync(targetCluster, "subjects"));
        Assert.Contains("string", await RegistryAsync(targetCluster, "schemas/ids/77"));
        Assert.Contains("long", await RegistryAsync(targetCluster, "schemas/ids/5"));
        Assert.Contains("\"id\":78", await RegistryAsync(targetCluster, "subjects/orders-value/versions", """{"schema":"\"boolean\""}"""));
    }

    [Fact]
    public async Task Schema_import_lists_what_it_leaves_out_and_gives_each_id_its_current_schema()
    {
        await using var sourceCluster = await ConnectHarness.StartAsync();
        await using var targetCluster = await ConnectHarness.StartAsync();
        await sourceCluster.ProduceAsync(
            "_schemas",
            Schema(":.staging:orders-value", 1, 1, "float"),
            Schema("cleared-value", 1, 1, "long"),
            ("""{"keytype":"DELETE_SUBJECT","subject":"cleared-value"}""", """{"subject":"cleared-value","version":1}"""),
            ("""{"keytype":"CLEAR_SUBJECT","subject":null,"magic":0}""", "{}"),
            ("written by mistake", "x"),
            Schema("orders-value", 1, 1, "int", ""","ruleSet":{"domainRules":[{"name":"encrypt"}]}"""),
            ("""{"keytype":"CONFIG","subject":"short"}""", """{"alias":"orders-value"}"""));

        (await MigrateAsync(targetCluster, "start", "--from", sourceCluster.Node.Bootstrap, "--set", "interval=100ms")).Ok();
        var notes = (await MigrateAsync(targetCluster, "promote", "--quiet-period", "0")).Ok().Error;

        Assert.Contains("int", await RegistryAsync(targetCluster, "schemas/ids/1"));
        Assert.Equal("""["orders-value"]""", await RegistryAsync(targetCluster, "subjects"));
        Assert.Contains("schema context .staging is not copied", notes);
        Assert.Contains("schema record at offset 4 of _schemas is not copied", notes);
        Assert.Contains("schema ruleSet of orders-value is not copied", notes);
        Assert.Contains("schema alias of short is not copied", notes);
    }

    [Fact]
    public async Task Standby_of_a_secured_cluster_reports_its_loss_and_is_promoted_by_force()
    {
        await using var targetCluster = await ConnectHarness.StartAsync();
        var folder = Path.Combine(targetCluster.Folder, "secured");
        (await CliRun.OfAsync("security", "init", folder)).Ok();
        var client = Path.Combine(folder, "client.properties");
        var options = new BrokerNodeOptions
        {
            ConfigFile = Path.Combine(folder, "node-1", "node.hocon"),
            DataFolder = Path.Combine(targetCluster.Folder, "data"),
            KafkaPort = MultiNode.Support.FreePorts.Take(),
            AkkaPort = 0,
            HttpPort = -1,
        };
        await using (var primary = await BrokerNode.StartAsync(options))
        {
            (await CliRun.OfAsync("topics", "create", "orders", "--partitions", "1", "-b", primary.Bootstrap, "-F", client)).Ok();
            (await CliRun.WithInputAsync("a\nb\n", "produce", "orders", "-b", primary.Bootstrap, "-F", client)).Ok();
            (await MigrateAsync(targetCluster, "plan", "--from", primary.Bootstrap, "--source-config", client)).Ok();
            string[] start = ["start", "--from", primary.Bootstrap, "--source-config", client];
            Assert.Contains("sasl.password of connector link has a secret", (await MigrateAsync(targetCluster, start)).FailedWith(1).Error);
            var password = File.ReadLines(client).Single(line => line.StartsWith("sasl.password=", StringComparison.Ordinal));
            (await MigrateAsync(targetCluster, [.. start, "--set", TestSecrets.Referenced(password)])).Ok();
            Assert.Contains("--source-config", (await MigrateAsync(targetCluster, "promote")).FailedWith(2).Error);
        }

        // Restarts the link connector, because it reports an unreachable source sooner at startup than after it has been connected.
        var restarted = targetCluster.ErrorAsync(await targetCluster.Catalog.PutAsync((await targetCluster.Catalog.ListAsync())["link"]));
        var refused = await MigrateAsync(targetCluster, "promote", "--source-config", client);
        Assert.Contains("the source is unreachable", await restarted);
        Assert.Matches("orders +stopped", (await MigrateAsync(targetCluster, "status")).Output);
        var forced = (await MigrateAsync(targetCluster, "promote", "--force", "--source-config", client)).Ok();
        await targetCluster.ProduceAsync("orders", (null, "c"));

        Assert.Contains("nothing was promoted, because the source is unreachable", refused.FailedWith(1).Error);
        Assert.Contains("NOT copied: whatever the source has from orders-0@2 on; the lag was 0 at", forced.Output);
        Assert.Equal(["a", "b", "c"], (await targetCluster.ReadAsync("orders", 3)).Select(record => record.Value));
    }

    private static (string? Key, string? Value) Schema(string subject, int version, int id, string type, string more = "") => (
        $$"""{"keytype":"SCHEMA","subject":"{{subject}}","version":{{version}},"magic":1}""",
        $$"""{"subject":"{{subject}}","version":{{version}},"id":{{id}},"schema":"\"{{type}}\""{{more}},"deleted":false}""");

    private static Task<CliRun> MigrateAsync(ConnectHarness target, params string[] args) =>
        CliRun.OfAsync(["migrate", .. args, "-b", target.Node.Bootstrap]);

    private static async Task<string> RegistryAsync(ConnectHarness harness, string path, string body = "") =>
        (await new SchemaRegistry(harness.System)
        .AnswerAsync(new(body.Length == 0 ? "GET" : "POST", path.Split('/'), _ => null, Encoding.UTF8.GetBytes(body)), default)).Body;
}
