using System.Diagnostics;
using ActorBroker.Streams.Tests.Support;
using ActorBroker.Tests.Support;

namespace ActorBroker.Streams.Tests.Running;

public sealed class TraceTests(StreamNode node) : IClassFixture<StreamNode>
{
    [Fact]
    public async Task Trace_spans_the_producer_the_operators_and_the_output_topic()
    {
        using var spans = new RecordedSpans();
        var (input, output) = (await node.NewTopicAsync(), await node.NewTopicAsync());
        string? current = null;
        var topology = new Topology("traced").WithDeadLetters();
        topology.Stream<string, string>(input)
            .Select(e =>
            {
                current = Activity.Current?.DisplayName ?? current;
                return e.Value == "bad" ? throw new FormatException("a secret") : e.Value;
            })
            .To(output);
        await using var producer = node.Client.CreateProducer<string, string>();
        await producer.SendAsync(new(input, "a", "untraced"));
        await producer.SendAsync(new(input, "a", "good") { Headers = [spans.Header()] });
        using var stop = new CancellationTokenSource();
        var running = topology.RunAsync(node.System, ct: stop.Token);

        var appended = await spans.NamedAsync($"append {output}");
        var process = await spans.NamedAsync($"process {input}");
        var steps = spans.Ended.Where(span => span.ParentSpanId == process.SpanId).ToArray();
        Assert.Equal([current, $"to {output}"], steps.Select(step => step.DisplayName));
        Assert.Equal(steps[^1].SpanId, appended.ParentSpanId);
        Assert.Equal((spans.Producer, 1L), (process.ParentSpanId, process.GetTagItem("messaging.kafka.offset")));
        Assert.Equal(spans.Producer, (await spans.NamedAsync($"append {input}")).ParentSpanId);
        Assert.Equal(spans.Producer, (await spans.NamedAsync($"deliver {input}")).ParentSpanId);

        await producer.SendAsync(new(input, "a", "bad") { Headers = [spans.Header()] });
        await spans.NamedAsync("append traced-dead-letters");
        Assert.Equal(
            [(current, null), ($"process {input}", "System.FormatException")],
            spans.Ended.Where(span => span.Status == ActivityStatusCode.Error)
                .Select(span => ((string?)span.DisplayName, span.GetTagItem("error.type"))));

        await stop.CancelAsync();
        await StreamNode.WithTimeout(running);
    }
}
