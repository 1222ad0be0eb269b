using ActorBroker.Clients.Acceptance.Programs;
using ActorBroker.Connect.Lake;
using ActorBroker.Connect.Testing;
using ActorBroker.MultiNode.Support;

namespace ActorBroker.Connect.Tests.Lake;

public sealed class LakeSinkTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory, InlineData("parquet"), InlineData("jsonl")]
    public Task It_conforms(string format) => Conformance.CheckSinkAsync(
        () => Sink("to=lake", $"format={format}"),
        () => Task.FromResult(string.Concat(Directory.GetFiles(_folder.Path, "*", SearchOption.AllDirectories).Order().Select(file => file + File.ReadAllText(file)))));

    [Fact]
    public async Task Columns_have_the_narrowest_type_that_loses_nothing()
    {
        await using var sink = Sink("to=lake");

        await sink.WriteAsync(Batches.At(0, ("a", """{"b":true,"i":1,"d":1,"exact":0.12345678901234567890123,"mixed":1,"a.b":{"c":1}}"""), ("b", """{"d":2.50,"mixed":"x"}""")), default);

        var row = (await Batches.ParquetAsync(_folder.Path))[0];
        Assert.Equal([true, 1L, 1.0, "0.12345678901234567890123", "1", """{"c":1}""", "a"], ((string[])["b", "i", "d", "exact", "mixed", "a.b", "_key"]).Select(name => row[name]));
    }

    [SkippableFact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task Files_go_to_a_bucket_by_hour_and_partition()
    {
        await ClientPrograms.S3rver.RequireAsync();
        var port = FreePorts.Take();
        var script = $$"""new (require('s3rver'))({ port: {{port}}, address: '127.0.0.1', directory: '{{_folder.Path}}', configureBuckets: [{ name: 'lake' }] }).run().then(() => console.log('listens'))""";
        await using var server = ChildProcess.Start("node", ["-e", script], environment: ClientPrograms.NodeEnvironment);
        await Eventually.GetAsync(() => server.Output, said => said.Contains("listens", StringComparison.Ordinal), ConnectBed.Patience);
        await using var sink = Sink("to=s3://lake/raw", $"endpoint=http://127.0.0.1:{port}", "access-key=S3RVER", "secret-key=S3RVER", "format=jsonl", "by=hour");

        await sink.OpenAsync(default);
        await sink.WriteAsync(Batches.At(7, (null, """{"n":1}""")), default);

        using var http = new HttpClient();
        Assert.Equal(
            """{"n":1,"_op":"upsert","_partition":0,"_offset":7,"_timestamp":0}""" + "\n",
            await http.GetStringAsync($"http://127.0.0.1:{port}/lake/raw/items/dt=1970-01-01/hr=00/items-0-0000000000000000007-first.jsonl"));
    }

    private LakeSink Sink(params string[] settings) => new(Batches.Context(_folder.Path, settings));
}
