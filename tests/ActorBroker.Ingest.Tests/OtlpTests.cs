using System.Diagnostics;
using ActorBroker.Ingest.Otlp;
using ActorBroker.Ingest.Otlp.Messages;
using OpenTelemetry;
using OpenTelemetry.Exporter;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;
using static ActorBroker.Ingest.Tests.Support.Bodies;

namespace ActorBroker.Ingest.Tests;

/// <summary>OTLP on a running, unsecured node.</summary>
public sealed class OtlpTests : IAsyncLifetime
{
    private IngestNode _node = null!;

    public async Task InitializeAsync() => _node = await IngestNode.StartAsync();

    public async Task DisposeAsync() => await _node.DisposeAsync();

    [Fact]
    public async Task The_dotnet_exporter_needs_only_an_address()
    {
        using var source = new ActivitySource(nameof(OtlpTests));
        using (var tracing = Sdk.CreateTracerProviderBuilder().AddSource(source.Name)
            .ConfigureResource(resource => resource.AddService("shop"))
            .AddOtlpExporter(grpc => grpc.Endpoint = new(_node.GrpcUrl))
            .AddOtlpExporter(http => (http.Endpoint, http.Protocol) = (new($"{_node.Url}/v1/traces"), OtlpExportProtocol.HttpProtobuf))
            .Build())
        {
            source.StartActivity("checkout", ActivityKind.Server)!.SetTag("items", 3)
                .SetStatus(ActivityStatusCode.Error, "no stock").Dispose();
            Assert.True(tracing.ForceFlush());
        }

        var rows = await _node.RowsAsync("otel.spans");
        Assert.Equal(2, rows.Length);
        Assert.Equal(rows[0], rows[1]);
        rows[0].Has("service=shop", "name=checkout", "kind=server", "status_message=no stock", """attributes={"items":3}""");
        (await _node.GetAsync("/api/v1/lineage/otel.spans")).Is(200, "\"otlp\"");
    }

    [Fact]
    public async Task Each_encoding_may_be_compressed_and_gets_its_own_kind_of_response()
    {
        var gzip = ("Content-Encoding", "gzip");

        Assert.Equal("{}", (await _node.PostAsync("/v1/logs", Gzip(JsonLog), gzip)).Is(200).Text);
        Assert.Empty((await _node.PostAsync("/v1/logs", Gzip(Logs("hello")), gzip, Protobuf)).Is(200).Body);
        Assert.Equal("0", (await _node.CallAsync(OtlpSignal.Logs.Service, Gzip(Logs("hello")))).GrpcStatus);
        Assert.Equal("0", (await _node.CallAsync(OtlpSignal.Logs.Service, [])).GrpcStatus);

        Assert.Equal(["hello", "hello", "hello"], (await _node.RowsAsync("otel.logs")).Select(row => row["body"]));
        (await _node.PostAsync("/v1/logs", JsonLog, ("Content-Encoding", "zstd"))).Is(415, "Send gzip");
        (await _node.PostAsync("/v1/logs", Gzip(JsonLog)[..^9], gzip)).Is(400, "incomplete gzip");
        var refusal = (await _node.PostAsync("/v1/logs", Logs("hello")[..^1], Protobuf)).Is(400);
        Assert.Contains("not an OTLP export", ErrorStatus.Parser.ParseFrom(refusal.Body).Message, StringComparison.Ordinal);
        Assert.Equal("3", (await _node.CallAsync(OtlpSignal.Logs.Service, Logs("hello")[..^1])).GrpcStatus);
    }

    [Fact]
    public async Task An_item_that_can_never_be_stored_is_a_partial_success()
    {
        var call = await _node.CallAsync(OtlpSignal.Logs.Service, Logs("small", new string('x', 2_000_000)));
        var json = await _node.PostAsync("/v1/traces", """{"resourceSpans":[{"scopeSpans":[{"spans":[{}]}]}]}""");

        Assert.Equal(("0", 1), (call.GrpcStatus, ExportResponse.Parser.ParseFrom(call.Body.AsSpan(5)).PartialSuccess.Rejected));
        Assert.Equal("1", (string?)json.Is(200).Json["partialSuccess"]!["rejectedSpans"]);
        Assert.Single(await _node.RowsAsync("otel.logs"));
    }

    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task An_export_near_the_limit_is_stored_whole_and_in_order()
    {
        var bodies = Enumerable.Range(0, 200_000).Select(number => $"{number}".PadRight(300));

        Assert.Equal("0", (await _node.CallAsync(OtlpSignal.Logs.Service, Logs(bodies))).GrpcStatus);

        Assert.Equal(bodies, (await _node.RowsAsync("otel.logs")).Select(row => row["body"]));
    }
}
