using ActorBroker.Connect.Lake;
using static ActorBroker.Connect.Tests.Support.SinkDriver;

namespace ActorBroker.Connect.Tests.Lake;

/// <summary>What DuckDB reads from a lake, without any option.</summary>
[Collection(nameof(SinkServers))]
[Trait(Tier.Name, Tier.Integration)]
public sealed class LakeReaderTests(SinkServers servers) : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [SkippableFact]
    public async Task Fields_named_like_partition_directories_keep_their_values()
    {
        await Sink(["to=s3://hours", "by=hour", .. await servers.CreateBucketAsync("hours")])
            .WriteAsync(Row(1, """{"dt":"1999-12-31","HR":72}"""));

        await servers.DownloadAsync("hours", _folder.Path);
        Assert.Equal("1999-12-31|72|1970-01-01|TIMESTAMP WITH TIME ZONE", await SelectAsync("dt_, HR_, dt, typeof(_timestamp)"));
    }

    [SkippableTheory]
    [Trait(Tier.Name, Tier.Gate)]
    [InlineData("10", "10.5", "sum(v) = 21.5"), InlineData("0.10", "0.20", "sum(v) FILTER (v < 1) = 0.3")]
    [InlineData("0.5", "1e-30", "min(v) = 1e-30"), InlineData("2", "\"many\"", "max(v) = 'many'")]
    [InlineData("-99999999999999999999.5", "-0.25", "sum(v) = -99999999999999999998.75")]
    public async Task Column_has_one_type_across_files_and_restarts(string first, string second, string condition)
    {
        var sink = Sink("to=.");

        foreach (var value in (string[])[first, second, "null", "1"]) await sink.WriteAsync(Row(1, $$"""{"v":{{value}}}"""));

        Assert.Equal("4|true", await SelectAsync($"count(*), {condition}"));
    }

    [SkippableFact]
    public async Task Filters_on_timestamps_find_their_rows()
    {
        await Sink("to=.").WriteAsync(Row(1, """
            {"schema":{"type":"struct","fields":[{"field":"paid","type":"int64","name":"io.debezium.time.MicroTimestamp"}]},
             "payload":{"paid":1700000000000000}}
            """));

        Assert.Equal("1", await SinkServers.DuckDbAsync($"SELECT count(*) FROM '{_folder.Path}/**/*.parquet' WHERE paid > '2023-01-01'"));
    }

    private SinkDriver Sink(params string[] settings) => new(() => new LakeSink(Batches.Context(_folder.Path, settings)));

    private Task<string> SelectAsync(string what) => SinkServers.DuckDbAsync($"SELECT {what} FROM '{_folder.Path}/items/**/*.parquet'");
}
