using System.Text;
using ActorBroker.Cli;
using ActorBroker.Cli.Tests.Support;
using ActorBroker.Connect.Lake;
using ActorBroker.Node.Tests;
using ActorBroker.Objects;
using ActorBroker.Query;
using ActorBroker.Tests.Objects;
using Azure.Storage.Blobs;

namespace ActorBroker.Connect.Tests.Buckets;

/// <summary>The official SDKs against SeaweedFS and Azurite.</summary>
[Collection(nameof(SinkServers))]
[Trait(Tier.Name, Tier.Integration)]
public sealed class CloudStoreTests(SinkServers servers)
{
    public static TheoryData<string> Schemes => ["s3", "az"];

    [SkippableTheory]
    [Trait(Tier.Name, Tier.Gate)]
    [MemberData(nameof(Schemes))]
    public async Task Store_meets_the_contract(string scheme)
    {
        using var store = ObjectStores.Open(await servers.StoreAsync(scheme, "contract/inner"));
        await StoreContract.VerifyAsync(store);
    }

    [SkippableFact]
    public async Task Listing_continues_after_the_first_page()
    {
        using var store = ObjectStores.Open(await servers.StoreAsync("s3", "pages"));
        string[] names = [.. Enumerable.Range(0, 1003).Select(number => $"{number:D4}")];
        await Parallel.ForEachAsync(names, async (name, ct) => await store.PutAsync(name, Array.Empty<byte>(), ct));

        Assert.Equal(names, await store.ListAsync("", default).Select(each => each.Name).ToArrayAsync());
    }

    [SkippableTheory]
    [MemberData(nameof(Schemes))]
    public async Task Cluster_is_restored(string scheme)
    {
        await using var harness = new ObjectStoreHarness(await servers.StoreAsync(scheme, "cluster"));
        await ClusterRestoreTests.RestoreAsync(harness, nodes: 1);
    }

    [SkippableTheory]
    [MemberData(nameof(Schemes))]
    public async Task Backup_is_restored(string scheme) =>
        await BucketBackupTests.BackUpAndRestoreAsync(await servers.StoreAsync(scheme, "backup"));

    [SkippableTheory]
    [MemberData(nameof(Schemes))]
    public async Task Wrong_credentials_and_a_missing_bucket_are_named_at_the_start(string scheme)
    {
        const string Secret = "hunter22";
        var options = await servers.StoreAsync(scheme, "start");
        await using var missing = new ObjectStoreHarness(options with { Url = $"{scheme}://nowhere/start" });
        await using var denied = new ObjectStoreHarness(scheme == "s3" ? options with { SecretKey = Secret }
            : options with { ConnectionString = options.ConnectionString!.Replace("Key=", $"Key={Secret}", StringComparison.Ordinal) });

        Assert.Matches("://nowhere/start.*Create", (await Assert.ThrowsAsync<NodeStartException>(() => missing.StartAsync())).Message);
        var refusal = await Assert.ThrowsAsync<NodeStartException>(() => denied.StartAsync());
        Assert.Matches("403.*Check the credentials", refusal.Message);
        Assert.DoesNotContain(Secret, $"{refusal}", StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(Schemes))]
    public async Task Node_starts_serves_and_stops_while_its_store_hangs(string scheme)
    {
        await using var server = new StalledServer(StalledServer.Http);
        await using var harness = new ObjectStoreHarness(new($"{scheme}://objects")
        {
            Endpoint = $"http://{server.Address}",
            AccessKey = "id",
            SecretKey = "key",
            ConnectionString = $"AccountName=test;AccountKey=a2V5;BlobEndpoint=http://{server.Address}/test",
        });

        var node = await harness.StartAsync(config: "broker.object-store.request-timeout = 200ms");
        await harness.RunAsync(node, $"topics create orders {ObjectStoreHarness.Tiered}");
        await harness.RunAsync(node, "produce orders", "a\n");

        Assert.Equal(["a"], (await harness.RunAsync(node, "consume orders")).Lines);
        var doctor = await Eventually.GetAsync(
            () => harness.TryAsync(node, "doctor --json"), run => run.ExitCode == 1, ConnectHarness.TimeLimit);
        Assert.Matches(@"\([1-9].* not uploaded.*no response within 0.2 s", doctor.Output);
    }

    [SkippableFact]
    public async Task Table_in_Azure_has_a_location_that_engines_know_and_is_queried()
    {
        var options = await servers.StoreAsync("az", "shop");
        using var node = NodeProcess.Start(
            "--data", "{folder}", "--kafka-port", "0", "--akka-port", "0", "--http-port", "0",
            "--set", $"broker.object-store.url={options.Url}",
            "--set", $"broker.object-store.connection-string={options.ConnectionString}");
        var ready = await node.ReadyAsync();
        var catalog = $"http://{ready["http"].Split("//")[^1].TrimEnd('/')}/iceberg";
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        await ToolAsync("", "topics", "create", "orders", "--partitions", "1", "--config", "table.enable=true",
            "--config", "table.commit.interval.ms=100");
        await ToolAsync("""{"n":41}""", "produce", "orders");

        var table = await Eventually.GetAsync(
            async () => await (await http.GetAsync($"{catalog}/v1/namespaces/default/tables/orders")).Content.ReadAsStringAsync(),
            body => body.Contains("\"actorbroker.offsets\":\"1\"", StringComparison.Ordinal), ConnectHarness.TimeLimit);

        Assert.Contains("\"location\":\"abfss://objects@test.dfs.core.windows.net/shop/tables/", table, StringComparison.Ordinal);
        Assert.DoesNotContain("az://", table, StringComparison.Ordinal);
        Assert.Equal(["n", "41"], await QueryAsync("direct"));
        Assert.Equal(["n", "41"], await QueryAsync("through the node", "--catalog", catalog));

        Task<string[]> QueryAsync(string cache, params string[] more) =>
            ToolAsync("", ["query", "SELECT n FROM orders", "--format", "csv", "--cache", Path.Combine(node.Folder, cache), .. more]);

        async Task<string[]> ToolAsync(string input, params string[] arguments)
        {
            using var output = new MemoryStream();
            using var error = new StringWriter { NewLine = "\n" };
            var io = new CliIo(new MemoryStream(Encoding.UTF8.GetBytes(input)), output, error, IsInteractive: false, TimeProvider.System)
            {
                QueryEngine = QueryRun.RunAsync,
                Variable = name => name == "AZURE_STORAGE_CONNECTION_STRING" ? options.ConnectionString : null,
            };
            var exitCode = await CommandLine.RunAsync([.. arguments, "-b", ready["kafka"]], io, default);
            return [.. new CliRun(exitCode, output.ToArray(), $"{error}").Ok().Lines];
        }
    }

    [SkippableFact]
    public async Task Blob_with_a_snapshot_blocks_the_deletion_of_no_other_topic()
    {
        var options = await servers.StoreAsync("az", "refused");
        await using var harness = new ObjectStoreHarness(options);
        var node = await harness.StartAsync();
        var kept = (await FillAsync("first"))[0];
        var folder = string.Join('/', (await FillAsync("second")).First(name => name.Split('/')[1] != kept.Split('/')[1]).Split('/')[..2]);
        await new BlobClient(options.ConnectionString, "objects", $"refused/{kept}", new(BlobClientOptions.ServiceVersion.V2024_08_04))
            .CreateSnapshotAsync();
        await harness.RunAsync(node, "topics delete first");
        await RefusedAsync();

        await harness.RunAsync(node, "topics delete second");

        await Eventually.GetAsync(() => harness.NamesAsync(folder), names => names.Length == 0, ConnectHarness.TimeLimit);
        await RefusedAsync();

        Task RefusedAsync() => Eventually.GetAsync(
            () => harness.TryAsync(node, "doctor"), run => run.Output.Contains(kept, StringComparison.Ordinal), ConnectHarness.TimeLimit);

        async Task<string[]> FillAsync(string topic)
        {
            await harness.RunAsync(node, $"topics create {topic} --partitions 1 {ObjectStoreHarness.Tiered}");
            await harness.RunAsync(node, $"produce {topic}", "a\n");
            await harness.UploadedAsync(topic, 0, 1);
            return await harness.NamesAsync("topics");
        }
    }

    [SkippableFact]
    public async Task Lake_writes_to_Azure()
    {
        var options = await servers.StoreAsync("az", "lake");
        using var store = ObjectStores.Open(options);
        await using var sink = new LakeSink(
            Batches.Context(".", $"to={options.Url}", $"connection-string={options.ConnectionString}", "format=jsonl"));

        await sink.OpenAsync(default);
        await sink.WriteAsync(Batches.At(7, (null, """{"n":1}""")), default);

        Assert.Matches("^items/dt=1970-01-01/.*jsonl$", Assert.Single(await store.ListAsync("", default).ToListAsync()).Name);
    }
}
