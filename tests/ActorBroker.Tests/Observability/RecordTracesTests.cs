using System.Diagnostics;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Observability;
using ActorBroker.Partitions;
using ActorBroker.Tests.Partitions;
using ActorBroker.Tests.Support;

namespace ActorBroker.Tests.Observability;

public sealed class RecordTracesTests : IDisposable
{
    private static readonly TopicPartition Orders = new("orders", 3);
    private readonly RecordedSpans _spans = new();

    public void Dispose() => _spans.Dispose();

    [Fact]
    public async Task Replication_span_ends_at_majority_replication_and_fails_with_its_leader()
    {
        await using var trio = await ReplicaTrio.StartAsync();
        await trio.StoreAsync(1, "before");

        Assert.IsType<Appended>(await trio.AppendAsync(1, Batch(CompressionCodec.None, _spans.Header())));
        var (append, replicate) = (await _spans.NamedAsync("append t"), await _spans.NamedAsync("replicate t"));
        Assert.Equal(
            (_spans.Producer, 1L, 1),
            (append.ParentSpanId, append.GetTagItem("messaging.kafka.offset"), append.GetTagItem("actorbroker.node.id")));
        Assert.Equal(
            (append.SpanId, ActivityStatusCode.Unset, 3),
            (replicate.ParentSpanId, replicate.Status, replicate.GetTagItem("actorbroker.replicas")));

        trio.CutOff(1);
        Assert.IsType<AppendRefused>(await trio.AppendAsync(1, Batch(CompressionCodec.None, _spans.Header())));
        Assert.Equal(
            [ActivityStatusCode.Unset, ActivityStatusCode.Error],
            _spans.Ended.Where(span => span.DisplayName == "replicate t").Select(span => span.Status));
    }

    [Theory]
    [InlineData(CompressionCodec.None)]
    [InlineData(CompressionCodec.Zstd)]
    public void Only_sampled_records_that_the_consumer_wants_have_spans(CompressionCodec codec)
    {
        RecordHeader[] headers =
        [
            _spans.Header(), _spans.Header("00"), new("traceparent", null), new("traceparent", [.. Enumerable.Repeat((byte)'1', 55)]),
            new("other", _spans.Header().Value),
            _spans.Header("03"), _spans.Header(),
        ];

        RecordTraces.Delivered(new NodeId(1), Orders, Batch(codec, headers), new Offset(1), "billing", end: new Offset(6));

        var span = Assert.Single(_spans.Ended);
        Assert.Equal(
            ("deliver orders", 5L, "billing"),
            (span.DisplayName, span.GetTagItem("messaging.kafka.offset"), span.GetTagItem("messaging.client.id")));
        Assert.Null(Activity.Current);
    }

    [Fact]
    public void A_batch_has_a_bounded_number_of_spans()
    {
        RecordTraces.Delivered(
            new NodeId(1), Orders, Batch(CompressionCodec.None, [.. Enumerable.Repeat(_spans.Header(), 1000)]), Offset.Zero, null);

        Assert.Equal(RecordTraces.SpansOfBatchMax, _spans.Ended.Count);
    }

    [Fact]
    public void Unsampled_records_allocate_nothing()
    {
        var batch = Batch(CompressionCodec.None, [.. Enumerable.Repeat(_spans.Header("00"), 1000)]);
        RecordTraces.Delivered(new NodeId(1), Orders, batch, Offset.Zero, null);

        var before = GC.GetAllocatedBytesForCurrentThread();
        RecordTraces.Delivered(new NodeId(1), Orders, batch, Offset.Zero, null);

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 100);
    }

    /// <summary>A record for each header.</summary>
    private static byte[] Batch(CompressionCodec codec, params RecordHeader[] headers)
    {
        var batch = new BatchWriter { Codec = codec };
        foreach (var header in headers)
        {
            batch.Add(1_700_000_000_000, NullableBytes.Null, "three apples"u8, [header]);
        }

        return batch.ToArray();
    }
}
