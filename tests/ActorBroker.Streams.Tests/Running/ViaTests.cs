using System.Text;
using ActorBroker.Client;
using ActorBroker.Kafka;
using ActorBroker.Streams.Tests.Support;
using ActorBroker.Tests.Support;
using Akka.Streams.Dsl;
using static ActorBroker.Streams.Tests.Support.StreamNode;

namespace ActorBroker.Streams.Tests.Running;

/// <summary>Akka.Streams flows between the operators of a topology.</summary>
public sealed class ViaTests(StreamNode node) : IClassFixture<StreamNode>
{
    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task A_slow_flow_gets_no_more_of_a_backlog_than_fits_in_a_transaction()
    {
        var (from, to) = (await node.NewTopicAsync(), await node.NewTopicAsync());
        var topology = new Topology($"slow-{from}").ExactlyOnce();
        topology.Stream<string, string>(from)
            .Via("slow", Flow.Create<Event<string, string>>().Throttle(10, TimeSpan.FromSeconds(1), 1, Akka.Streams.ThrottleMode.Shaping))
            .To(to);
        await node.FillAsync(from, 1000);

        using var stop = new CancellationTokenSource();
        var running = topology.RunAsync(node.System, ct: stop.Token);
        await Eventually.TrueAsync(
            async () => running.IsCompleted || (await node.ReadAsync<string, string>(to)).Length >= 10, TimeSpan.FromSeconds(45));
        await stop.CancelAsync();
        await Task.WhenAny(running);
        Assert.InRange((await node.ReadAsync<string, string>(to)).Length, 10, 499);
    }

    [Fact]
    public async Task A_call_that_has_failed_before_the_flow_awaits_it_is_reported_with_its_own_exception()
    {
        var (from, cause) = (await node.NewTopicAsync(), new FormatException("no answer"));
        var topology = new Topology($"failed-{from}");
        topology.Stream<string, string>(from)
            .Via("asked", Flow.Create<Event<string, string>>().SelectAsync(8, _ => Task.FromException<Event<string, string>>(cause)))
            .To(await node.NewTopicAsync());
        await node.FillAsync(from, 1);

        var failure = await Assert.ThrowsAsync<StreamException>(() => WithTimeout(topology.RunAsync(node.System)));

        Assert.Same(cause, failure.InnerException);
    }

    [Fact]
    public async Task Flow_output_is_exactly_once_and_in_order_despite_flow_and_commit_failures()
    {
        var (from, to, bad) = (await node.NewTopicAsync(), await node.NewTopicAsync(), "42");
        var topology = new Topology($"via-{from}").ExactlyOnce();
        topology.Stream<string, string>(from).Via("asked", Flow.Create<Event<string, string>>().SelectAsync(8, async e =>
        {
            await node.Client.Admin.DescribeTopicsAsync([from]);    // stands in for a call to an external service
            return e.Value == bad ? throw new FormatException("no answer") : e with { Key = "all" };
        }), batchMax: 25).Aggregate("sum", 0, (sum, value) => sum + int.Parse(value)).To(to);
        await node.FillAsync(from, 100);

        var failure = await Assert.ThrowsAsync<StreamException>(() => WithTimeout(topology.RunAsync(node.System)));
        Assert.Equal($"via asked failed at {from}-0, offset 42: no answer", failure.Message);

        bad = "";
        using var refused = node.Faults.Refuse(ApiKey.TxnOffsetCommit, ErrorCode.IllegalGeneration, times: 1);
        using var stop = new CancellationTokenSource();
        var running = topology.RunAsync(node.System, ct: stop.Token);
        await Eventually.TrueAsync(async () => running.IsCompleted || (await node.ReadAsync<string, int>(to)).Length >= 100);
        await stop.CancelAsync();
        await WithTimeout(running);
        Assert.Equal(
            Enumerable.Range(0, 100).Select(last => last * (last + 1) / 2),
            (await node.ReadAsync<string, int>(to)).Select(sum => sum.Value));
    }

    [Fact]
    public async Task Only_the_event_that_fails_in_a_flow_or_a_sibling_operator_becomes_a_dead_letter()
    {
        var topology = new Topology("via").WithDeadLetters();
        var words = topology.Stream<string, string>("in");
        words.Via("parsed", Flow.Create<Event<string, string>>().Select(e => e.With(int.Parse(e.Value)))).To("out");
        words.Peek(e => Assert.NotEqual("3", e.Value));
        var driver = new TopologyDriver(topology);
        Array.ForEach(["1", "two", "3", "4"], word => driver.Pipe("in", "k", word));
        Assert.Throws<InvalidOperationException>(driver.Restart);

        await WithTimeout(driver.PassFlowsAsync(node.Materializer));

        Assert.Equal([1, 4], driver.Read<string, int>("out").Select(e => e.Value));
        Assert.Equal(["3 in-0@2", "two in-0@1"], driver.Read<string, string>("via-dead-letters")
            .Select(e => $"{e.Value} {Encoding.UTF8.GetString(e.Headers.Single(header => header.Key == "dead-letter.origin").Value!)}"));
    }
}
