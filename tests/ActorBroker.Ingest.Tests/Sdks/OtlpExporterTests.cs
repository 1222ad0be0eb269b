namespace ActorBroker.Ingest.Tests.Sdks;

[Trait(Tier.Name, Tier.Integration)]
[Collection(nameof(ShopApplication))]
public sealed class OtlpExporterTests
{
    [SkippableFact]
    public async Task JSON_Protobuf_and_gRPC_from_Nodes_exporters_give_equal_records()
    {
        await JavaScript.Packages.RequireAsync();
        await using var node = await IngestNode.StartAsync();
        using var terminal = new Terminal { Variables = { ["NODE_PATH"] = JavaScript.Modules } };

        await terminal.RunAsync($"node '{JavaScript.PathOf("exporters.js")}' {node.Url} {node.GrpcUrl}");

        const string Trace = "trace_id=5b8efff798038103d269b633813fc60c";
        OneOfThree(await node.RowsAsync("otel.spans")).Has(
            "time=2023-11-14 22:13:20", "service=shop", "name=checkout", "kind=client", "duration_ms=2.5", "status_message=no stock", Trace,
            "parent_span_id=eee19b7ec3c1b174", """attributes={"large":9007199254740991,"ratio":0.5,"list":["a","b"]}""",
            """events=[{"time":"2023-11-14T22:13:20.001Z","name":"paid","attributes":{"ok":true}}]""", "scope_version=1.2");
        OneOfThree(await node.RowsAsync("otel.logs")).Has(
            "severity=ERROR", "event_name=declined", """body={"card":{"last":4242}}""", Trace, "span_id=eee19b7ec3c1b174", "flags=1");
        var metrics = (await node.RowsAsync("otel.metrics")).ToLookup(row => row["name"]);
        OneOfThree(metrics["load"]).Has("kind=gauge", "value=0.25", "unit=1", "description=The load.");
        OneOfThree(metrics["orders"]).Has("temporality=cumulative", "is_monotonic=True", "int_value=3", """attributes={"item":"pears"}""");
        OneOfThree(metrics["time"]).Has("count=3", "sum=10", "min=0", "max=7", "bucket_bounds=[5]", "bucket_counts=[2,1]");
        OneOfThree(metrics["size"]).Has("count=3", "max=7", "scale=0", "zero_count=1", "positive_offset=1", "positive_counts=[1,1]");
    }

    [SkippableFact]
    public async Task All_three_pass_an_HAProxy_that_terminates_TLS()
    {
        await Task.WhenAll(JavaScript.Packages.RequireAsync(), HAProxy.Program.RequireAsync());
        await using var node = await IngestNode.StartAsync("broker.http.proxies = \"127.0.0.1\"");
        using var terminal = new Terminal { Variables = { ["NODE_PATH"] = JavaScript.Modules } };
        await using var proxy = await HAProxy.StartAsync(terminal, node);
        terminal.Variables["OTEL_EXPORTER_OTLP_CERTIFICATE"] = terminal.PathOf("proxy.crt");

        await terminal.RunAsync($"node '{JavaScript.PathOf("exporters.js")}' {proxy.Url} {proxy.Url}");

        OneOfThree(await node.RowsAsync("otel.spans"));
        OneOfThree(await node.RowsAsync("otel.logs"));
        OneOfThree((await node.RowsAsync("otel.metrics")).Where(row => row["name"] == "load"));
    }

    private static Dictionary<string, string> OneOfThree(IEnumerable<Dictionary<string, string>> rows)
    {
        Assert.Equal(3, rows.Count());
        Assert.All(rows, row => Assert.Equal(rows.First(), row));
        return rows.First();
    }
}
