using System.Text.Json;
using System.Text.RegularExpressions;
using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.MultiNode.Support;

namespace ActorBroker.MultiNode.Releases;

/// <summary>What a cluster's fixture holds: <see cref="ReleasedData"/>, and the data of connectors, tables, the object store, the trash
/// and a backup.</summary>
internal sealed class ClusterData(FixtureCluster cluster)
{
    private const string Schema = "\"long\"";
    private static readonly string[] Values = ["first", "second", "third"];

    private BrokerClient Client => cluster.Client;

    private BrokerAdmin Admin => cluster.Admin;

    private string SourceFile => Path.Combine(cluster.Folder, "connect", "lines.log");

    /// <summary>In the order of writing, each with the first format that has it. The delayed record and the second erasure come last, so
    /// that they are pending when the nodes stop.</summary>
    private Part[] Parts =>
    [
        Of(0, ReleasedData.WriteOrdersAsync, ReleasedData.VerifyOrdersAsync),
        Of(1, ReleasedData.WritePaymentsAsync, ReleasedData.VerifyPaymentsAsync),
        new(2, WriteSchemaAsync, VerifySchemaAsync),
        new(2, WriteSourceAsync, VerifySourceAsync),
        new(4, WriteTieredAsync, async () => Assert.Equal(Values, await ValuesOfAsync("tiered"))),
        new(4, WriteTableAsync, VerifyTableAsync),
        new(4, () => cluster.RunToolAsync("backup", "backup"), VerifyBackupAsync),
        Of(6, ReleasedData.WriteKeysAsync, ReleasedData.VerifyKeysAsync),
        new(7, WriteTrashAsync, VerifyTrashAsync),
        Of(8, ReleasedData.WriteHiddenAsync, ReleasedData.VerifyHiddenAsync),
        Of(2, ReleasedData.WriteNewerAsync, ReleasedData.VerifyNewerAsync),
        Of(7, ReleasedData.WriteErasuresAsync, ReleasedData.VerifyErasuresAsync),
    ];

    /// <summary>Such trash is whole only until the machine reboots, so a fixture must have none.</summary>
    public static bool HasUnflushedTrash(string folder) =>
        Directory.EnumerateFiles(folder, "*.unflushed", SearchOption.AllDirectories).Any();

    public async Task WriteAsync()
    {
        foreach (var part in Parts) await part.WriteAsync();
    }

    public async Task VerifyAsync(int format)
    {
        foreach (var part in Parts.Where(part => part.Format <= format)) await part.VerifyAsync();
    }

    private Part Of(int format, Func<BrokerClient, BrokerAdmin, Task> write, Func<BrokerClient, BrokerAdmin, Task> verify) =>
        new(format, () => write(Client, Admin), () => verify(Client, Admin));

    private Task WriteSchemaAsync() => FixtureCluster.AwaitAsync(async () =>
    {
        using var http = new HttpClient();
        using var response = await http.PostAsJsonAsync($"{cluster.Http}/subjects/prices-value/versions", new { schema = Schema });
        return response.IsSuccessStatusCode;
    }, "the schema is registered");

    private async Task VerifySchemaAsync()
    {
        using var http = new HttpClient();
        var version = await http.GetFromJsonAsync<JsonElement>($"{cluster.Http}/subjects/prices-value/versions/1");
        Assert.Equal(Schema, version.GetProperty("schema").GetString());
    }

    private async Task WriteSourceAsync()
    {
        Directory.CreateDirectory(Path.GetDirectoryName(SourceFile)!);
        await File.WriteAllLinesAsync(SourceFile, Values);
        await Admin.CreateTopicAsync(new NewTopic("lines", Configs: ReleasedData.KeptForEver));
        await new ConnectorCatalog(Client).PutAsync(
            new ConnectorDescription("lines", "files", new Dictionary<string, string> { ["from"] = "lines.log", ["topic"] = "lines" }));
        await AwaitValuesAsync("lines", Values);
    }

    /// <summary>A source that had lost its position would read the file again.</summary>
    private async Task VerifySourceAsync()
    {
        await File.AppendAllLinesAsync(SourceFile, ["fourth"]);
        await AwaitValuesAsync("lines", [.. Values, "fourth"]);
    }

    private async Task WriteTieredAsync()
    {
        await CreateAsync("tiered", Values, "remote.storage.enable=true", "remote.log.upload.interval.ms=500", "local.retention.bytes=0");
        await FixtureCluster.AwaitAsync(
            () => Task.FromResult(FixtureCluster.Ids.All(id => !HasRecords(Path.Combine(cluster.DataFolderOf(id), "partitions/tiered-0")))),
            "only the bucket has the tiered records");

        static bool HasRecords(string folder) => new DirectoryInfo(folder).GetFiles("*.log").Any(segment => segment.Length > 0);
    }

    /// <summary>The topic's records are deleted, so only the table can answer the query.</summary>
    private async Task WriteTableAsync()
    {
        await CreateAsync("sales", [Sale(3), Sale(4)], "table.enable=true", "table.commit.interval.ms=1000");
        await AwaitTableAsync(rows: 2);
        await Admin.DeleteRecordsAsync(new TopicPartition("sales", 0), new Offset(2));
    }

    private async Task VerifyTableAsync()
    {
        await SendAsync("sales", [Sale(5)]);
        await AwaitTableAsync(rows: 3);
        var totals = await cluster.RunAsync(Tool.QueryCommand, "select count(*), sum(amount) from sales", "--format", "csv");
        Assert.Matches("(?m)^3,12$", totals);
    }

    private Task AwaitTableAsync(int rows) => FixtureCluster.AwaitAsync(
        () => Task.FromResult(Directory.GetFiles(Path.Combine(cluster.Folder, "bucket"), "*.metadata.json", SearchOption.AllDirectories)
            .Any(file => Regex.IsMatch(File.ReadAllText(file), $"\"total-records\": ?\"{rows}\""))),
        $"the table has {rows} rows");

    private static string Sale(int amount) => $$"""{"item": "tea", "amount": {{amount}}}""";

    private async Task VerifyBackupAsync()
    {
        await cluster.RunToolAsync("restore", "backup", "--topics", "orders", "--prefix", "restored-");
        await ReleasedData.VerifyRecordsOfOrdersAsync(Client, "restored-orders");
    }

    /// <summary>A deleted topic with a committed offset, and the records that a shortened retention has removed.</summary>
    private async Task WriteTrashAsync()
    {
        await CreateAsync("mistake", Values);
        await Admin.AlterGroupOffsetsAsync("readers", new Dictionary<TopicPartition, Offset> { [new("mistake", 0)] = new(2) });
        await Admin.DeleteTopicAsync("mistake");
        await CreateAsync("shortened", Values, "segment.ms=500");
        await Admin.AlterConfigsAsync("shortened", new Dictionary<string, string> { ["retention.ms"] = "1" });
        await AwaitValuesAsync("shortened", []);
        await FixtureCluster.AwaitAsync(() => Task.FromResult(!HasUnflushedTrash(cluster.Folder)), "the trash is flushed");
    }

    private async Task VerifyTrashAsync()
    {
        await cluster.RunToolAsync("trash", "restore", "mistake");
        Assert.Equal(Values, await ValuesOfAsync("mistake"));
        Assert.Equal(2, (await Admin.GroupOffsetsAsync("readers"))[new("mistake", 0)].Offset.Value);
        await cluster.RunToolAsync("trash", "restore", "shortened", "--as", "lengthened");
        Assert.Equal(Values, await ValuesOfAsync("lengthened"));
    }

    private async Task CreateAsync(string topic, string[] values, params string[] settings)
    {
        var configs = settings.Select(each => each.Split('=')).ToDictionary(each => each[0], each => each[1]);
        await Admin.CreateTopicAsync(new NewTopic(topic, Configs: configs.Concat(ReleasedData.KeptForEver).ToDictionary()));
        await SendAsync(topic, values);
    }

    private async Task SendAsync(string topic, string[] values)
    {
        await using var producer = Client.CreateProducer<string, string>();
        foreach (var value in values) await producer.SendAsync(new ProducerRecord<string, string>(topic, "key", value));
    }

    private Task AwaitValuesAsync(string topic, string[] values) => FixtureCluster.AwaitAsync(
        async () => (await ValuesOfAsync(topic)).SequenceEqual(values), $"{topic} holds [{string.Join(", ", values)}]");

    private async Task<IEnumerable<string>> ValuesOfAsync(string topic) =>
        (await ReleasedData.ReadAsync(Client, [new(topic, 0)])).Select(record => record.Value);

    private sealed record Part(int Format, Func<Task> WriteAsync, Func<Task> VerifyAsync);
}
