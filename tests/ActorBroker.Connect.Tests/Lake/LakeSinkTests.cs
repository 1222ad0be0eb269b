using ActorBroker.Clients.Acceptance.Programs;
using ActorBroker.Connect.Lake;
using ActorBroker.Connect.Testing;
using ActorBroker.Connect.Tests.Http;
using ActorBroker.MultiNode.Support;

namespace ActorBroker.Connect.Tests.Lake;

public sealed class LakeSinkTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory, InlineData("parquet"), InlineData("jsonl")]
    public Task Sink_passes_the_conformance_check(string format) => Conformance.CheckSinkAsync(
        () => Sink("to=lake", $"format={format}"),
        () => Task.FromResult(
            string.Concat(
                Directory.GetFiles(_folder.Path, "*", SearchOption.AllDirectories).Order().Select(file => file + File.ReadAllText(file)))));

    [Fact]
    public async Task Columns_have_the_narrowest_type_that_loses_nothing()
    {
        await using var sink = Sink("to=lake");

        await sink.WriteAsync(
            Batches.At(
                0, ("a", """{"b":true,"i":1,"d":1,"exact":0.12345678901234567890123,"mixed":1,"a.b":{"c":1}}"""),
                ("b", """{"d":2.50,"mixed":"x"}""")), default);

        var row = (await Batches.ParquetAsync(_folder.Path))[0];
        Assert.Equal([true, 1L, 1m, "0.12345678901234567890123", "1", """{"c":1}""", "a"],
            ((string[])["b", "i", "d", "exact", "mixed", "a.b", "_key"]).Select(name => row[name]));
    }

    [SkippableFact]
    [Trait(Tier.Name, Tier.Integration)]
    [Trait(Tier.Name, Tier.Gate)]
    public async Task Files_go_to_a_bucket_by_hour_and_partition()
    {
        await ClientPrograms.S3rver.RequireAsync();
        var port = FreePorts.Take();
        var script =
            $$"""new (require('s3rver'))({ port: {{port}}, address: '127.0.0.1', directory: '{{_folder.Path}}', configureBuckets: [{ """
                + $$"""name: 'lake' }] }).run().then(() => console.log('listens'))""";
        await using var server = ChildProcess.Start("node", ["-e", script], environment: ClientPrograms.NodeEnvironment);
        await Eventually.GetAsync(
            () => server.Output, output => output.Contains("listens", StringComparison.Ordinal), ConnectHarness.TimeLimit);
        await using var sink = Sink(
            "to=s3://lake/raw", $"endpoint=http://127.0.0.1:{port}", "access-key=S3RVER", "secret-key=S3RVER", "format=jsonl", "by=hour");

        await sink.OpenAsync(default);
        await sink.WriteAsync(Batches.At(7, (null, """{"n":1}""")), default);

        using var http = new HttpClient();
        Assert.Equal(
            """{"n":1,"_op":"upsert","_partition":0,"_offset":7,"_timestamp":0}""" + "\n",
            await http.GetStringAsync(
                $"http://127.0.0.1:{port}/lake/raw/items/dt=1970-01-01/hr=00/items-0-0000000000000000007-first.jsonl"));
    }

    [Fact]
    public async Task Upload_has_a_checksum_and_its_error_names_the_bucket()
    {
        await using var server = await WebServer.StartAsync(_ => new(403, "<Error><Code>AccessDenied</Code><Message>No</Message></Error>"));
        await using var sink = Sink(
            "to=s3://vault/raw", $"endpoint={server.Address}", "region=us-east-1", "access-key=id", "secret-key=key", "format=jsonl",
            "session-token=temporary", "kms-key=alias/lake");

        var error = await Assert.ThrowsAsync<ConnectorException>(() => sink.WriteAsync(Batches.At(7, (null, """{"n":1}""")), default));

        Assert.Matches("s3://vault/raw/items/.*403 AccessDenied: No$", error.Message);
        var headers = server.Requests.First().Headers;
        Assert.Equal("qdaqhJOqp4qbg9b8K0zGYw==", headers["Content-MD5"]);
        Assert.Equal(
            ("temporary", "alias/lake"), (headers["x-amz-security-token"], headers["x-amz-server-side-encryption-aws-kms-key-id"]));
    }

    [Fact]
    public async Task Stored_columns_of_all_tasks_are_merged_and_never_narrowed()
    {
        await using var sink = Sink("to=lake");
        var batch = Batches.At(0, (null, """{"n":1}"""));

        // Notes is the state that the sink keeps between batches.
        batch.Notes["columns of items in task 0"] = """{"n":"int32","tags":["date"],"box":{"a":"float32"}}""";
        batch.Notes["columns of items in task 1"] = """{"n":"decimal(9,2)","tags":["timestamp"],"box":{"a":"float64","b":"uuid"}}""";

        await sink.WriteAsync(batch, default);

        Assert.StartsWith(
            """{"n":"decimal(21,2)","tags":["timestamp"],"box":{"a":"float64","b":"uuid"},""", batch.Notes["columns of items in task 0"]);
    }

    [Fact]
    public async Task Widened_column_stays_wide_after_a_restart()
    {
        var sink = new SinkDriver(() => Sink("to=lake"));

        foreach (var value in (string[])["1", "0.5", "9000000000000"]) await sink.WriteAsync((null, $$"""{"v":{{value}}}"""));

        Assert.Equal([1L, 0.5m, 9000000000000m], (await Batches.ParquetAsync(_folder.Path)).Select(row => row["v"]));
    }

    [Fact]
    public async Task Field_may_have_another_type_than_the_key_field_of_its_name()
    {
        await new SinkDriver(() => Sink("to=lake")).WriteAsync((SinkDriver.Typed(0, "int32", "1").Item2, """{"v":"one"}"""));

        Assert.Equal("one", Assert.Single(await Batches.ParquetAsync(_folder.Path))["v"]);
    }

    private LakeSink Sink(params string[] settings) => new(Batches.Context(_folder.Path, settings));
}
