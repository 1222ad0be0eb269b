using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using ActorBroker.Client;
using ActorBroker.Hosting.Tests.Support;
using ActorBroker.Messages;
using ActorBroker.Streams;
using ActorBroker.Tests.Support;
using Microsoft.AspNetCore.Builder;

namespace ActorBroker.Hosting.Tests;

/// <summary>The client's spans and metrics.</summary>
[Collection(nameof(RegistryNode))]
public sealed class TelemetryTests(RegistryNode node)
{
    private readonly ConcurrentQueue<Activity> _spans = new();

    [Fact]
    public async Task One_trace_runs_from_an_HTTP_request_through_the_broker_and_a_topology_to_a_consumer()
    {
        await Task.WhenAll(node.WriteAsync<string>("words", null), node.WriteAsync<string>("shouts", null));
        using var listener = Listen();
        var builder = RegistryNode.WebBuilder();
        node.Configure(builder.Configuration);
        builder.AddActorBrokerClient().AddConsumer<string, string, SpanHandler>("listeners", "shouts");
        await using var app = builder.Build();
        app.MapPost("/", async (Producer<string, string> producer) => (await producer.SendAsync(new("words", "k", "hi"))).Offset.Value);
        await app.StartAsync();
        var topology = new Topology("shouting");
        topology.Stream<string, string>("words").Select(word => word.Value.ToUpperInvariant()).To("shouts");
        using var stop = new CancellationTokenSource();
        var running = topology.RunAsync(node.Client.System, ct: stop.Token);

        using var http = new HttpClient();
        using var response = await http.PostAsync(new Uri(app.Urls.Single()), null);
        var handled = await SpanAsync("handle HI");
        await Task.WhenAll(SpanAsync("process shouts"), SpanAsync("process words"), SpanAsync("send words"));
        var append = await SpanAsync("append words");
        await stop.CancelAsync();
        await Task.WhenAll(running, app.StopAsync());

        var path = PathOf(handled).Select(span => span.DisplayName).Where(name => name is not ("select" or "to shouts"));
        Assert.Equal(["handle HI", "process shouts", "process words", "send words", "POST /"], path);
        Assert.Equal("send words", PathOf(append).ElementAt(1).DisplayName);
        var (send, process) = (await SpanAsync("send words"), await SpanAsync("process shouts"));
        Assert.Equal((ActivityKind.Producer, ActivityKind.Consumer), (send.Kind, process.Kind));
        Assert.Equal(("kafka", 0L), (send.GetTagItem("messaging.system"), send.GetTagItem("messaging.kafka.offset")));
        Assert.Equal("listeners", process.GetTagItem("messaging.consumer.group.name"));
        Assert.DoesNotContain(_spans, span => span.DisplayName == "send shouts");
    }

    [Fact]
    public async Task Loops_and_transformations_run_in_the_trace_of_their_record()
    {
        using var listener = Listen();
        await Task.WhenAll(node.WriteAsync("looped", null, "a", "b"), node.WriteAsync<string>("copied", null));
        await node.ShareFromStartAsync("shared-loop");
        await using var consumer = node.Client.CreateConsumer<string, string>(new() { GroupId = "loop", CommitMode = CommitMode.Manual });
        await using var producer = node.Client.CreateProducer<string, string>(new() { TransactionalId = "loop" });
        consumer.Assign(new TopicPartitionStart(new("looped", 0), Start.Earliest) { End = new(2) });

        await foreach (var record in consumer)
        {
            Assert.Equal(record.GetTraceContext().SpanId, Activity.Current!.ParentSpanId);
        }

        Assert.Null(Activity.Current);
        await using var member = node.Client.CreateShareConsumer<string, string>(new() { GroupId = "shared-loop", Topics = ["looped"] });
        await foreach (var job in member)
        {
            Assert.Equal(job.Record.GetTraceContext().SpanId, Activity.Current!.ParentSpanId);
            break;
        }

        await consumer.SeekAsync(new("looped", 0), Start.Earliest);
        await producer.TransformAsync(consumer, record => [new("copied", record.Key, record.Value)]).WaitAsync(RegistryNode.TimeLimit);
        Assert.Equal(await TracesOfAsync("looped"), await TracesOfAsync("copied"));
        Assert.Equal(2, (await TracesOfAsync("copied")).Distinct().Count());
    }

    [Fact]
    public async Task Failures_and_counts_are_measured_without_a_trace()
    {
        var measured = new ConcurrentQueue<string>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, to) =>
        {
            if (instrument.Meter.Name == BrokerClient.MeterName) to.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<long>((instrument, _, tags, _) => Note(instrument, new(tags.ToArray())));
        listener.SetMeasurementEventCallback<double>((instrument, _, tags, _) => Note(instrument, new(tags.ToArray())));
        listener.Start();

        await node.WriteAsync("measured", null, "a");
        await Assert.ThrowsAsync<RecordFormatException>(() => node.WriteAsync("measured", null, "\ud800"));
        await Assert.ThrowsAsync<FormatException>(() => node.Client.ProcessAsync<string, string>(
            new() { Topics = ["measured"], Consumer = new() { GroupId = "measured" } },
            (record, _) => record.Headers.Count == 0 ? throw new FormatException() : throw new InvalidOperationException("has a header")));

        Assert.Equal(
            [
                "messaging.client.sent.messages ", "messaging.client.operation.duration ",
                "messaging.client.sent.messages ActorBroker.Client.RecordFormatException",
                "messaging.client.operation.duration ActorBroker.Client.RecordFormatException",
                "messaging.client.consumed.messages ", "messaging.process.duration System.FormatException",
            ],
            measured);

        void Note(Instrument instrument, Dictionary<string, object?> tags)
        {
            if (tags["messaging.destination.name"] is "measured")
            {
                measured.Enqueue($"{instrument.Name} {tags.GetValueOrDefault("error.type")}");
            }
        }
    }

    [Fact]
    public async Task Without_a_listener_a_send_and_a_delivery_allocate_nothing_for_telemetry()
    {
        await node.WriteAsync<byte[]>("silent", null);
        await using var producer = node.Client.CreateProducer<byte[], byte[]>(new() { Linger = TimeSpan.FromHours(1) });
        using var ambient = new Activity("request").Start();
        var (record, outcome) = (new ProducerRecord<byte[], byte[]>("silent", null, [1]), new Unobserved());
        producer.Send(record, outcome);
        await producer.FlushAsync();

        // The median leaves out the calls that open a batch, grow its arrays or decode it.
        var sends = Enumerable.Range(0, 101).Select(_ => Allocated(() => producer.Send(record, outcome))).Order().ToArray();
        await producer.FlushAsync();
        await using var consumer = node.Client.CreateConsumer<byte[], byte[]>();
        consumer.Assign(new TopicPartitionStart(new TopicPartition("silent", 0), Start.At(new(1))));
        await using var records = consumer.GetAsyncEnumerator();
        Assert.True(await records.MoveNextAsync());
        var reads = Enumerable.Range(0, 99).Select(_ => Allocated(() => Assert.True(Advance(records)))).Order().ToArray();

        Assert.Equal((0, 0), (sends[50], reads[50]));
        Assert.Empty(records.Current.Headers);
    }

    /// <summary>Reads the current record, and moves to the next one of its batch.</summary>
    private static bool Advance<T>(IAsyncEnumerator<T> records) =>
        records.Current is not null && records.MoveNextAsync().AsTask().IsCompleted;

    private static long Allocated(Action action)
    {
        var before = GC.GetAllocatedBytesForCurrentThread();
        action();
        return GC.GetAllocatedBytesForCurrentThread() - before;
    }

    private async Task<ActivityTraceId[]> TracesOfAsync(string topic) =>
        [.. (await node.ReadAsync<string>(topic, null, 2)).Select(record => record.GetTraceContext().TraceId)];

    private ActivityListener Listen()
    {
        var listener = new ActivityListener
        {
            ShouldListenTo = source =>
                source.Name.StartsWith("ActorBroker", StringComparison.Ordinal) || source.Name == "Microsoft.AspNetCore",
            Sample = (ref _) => ActivitySamplingResult.AllDataAndRecorded,
            ActivityStopped = _spans.Enqueue,
        };
        ActivitySource.AddActivityListener(listener);
        return listener;
    }

    private async Task<Activity> SpanAsync(string name) => (await Eventually.GetAsync(
        () => _spans.FirstOrDefault(span => span.DisplayName == name), span => span is not null, RegistryNode.TimeLimit, wanted: name))!;

    /// <summary>The span and its ancestors.</summary>
    private IEnumerable<Activity> PathOf(Activity last)
    {
        for (var span = last; span is not null; span = _spans.FirstOrDefault(parent => parent.SpanId == span.ParentSpanId))
        {
            yield return span;
        }
    }

    private sealed class SpanHandler : IRecordHandler<string, string>
    {
        private static readonly ActivitySource Source = new("ActorBroker.Hosting.Tests");

        public Task HandleAsync(ConsumeResult<string, string> record, CancellationToken ct)
        {
            using var span = Source.StartActivity($"handle {record.Value}");
            return Task.CompletedTask;
        }
    }

    private sealed class Unobserved : ISendOutcome
    {
        public long TimestampMs { get; set; }

        public void Succeed(in RecordMetadata metadata)
        {
        }

        public void Fail(Exception error)
        {
        }
    }
}
