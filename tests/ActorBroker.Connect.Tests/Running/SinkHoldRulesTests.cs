using ActorBroker.Connect.Running;

namespace ActorBroker.Connect.Tests.Running;

/// <summary>The broker decides without a worker which connectors are sinks, and what they read.</summary>
public sealed class SinkHoldRulesTests
{
    [Theory]
    [InlineData("*")]
    [InlineData("shop.*, orders")]
    [InlineData("__audit,copy-dead-letters,other-dead-letters,g.retry")]
    public void A_sink_holds_the_topics_that_it_reads(string patterns)
    {
        var settings = ConnectHarness.Settings($"topics={patterns}");
        var common = new CommonSettings(new ConnectorSettings(settings, new()), "copy", isSink: true);
        var hold = SinkHold.Of("copy", "sql", SinkPatterns.Of("sql", settings)!, StoredState.Empty)!;
        string[] topics =
        [
            "orders", "shop.a", "Shop.a", "shop.retry", "g.retry", "g.dead-letters", "g.dead-letters.replayed", "copy-dead-letters",
            "other-dead-letters", "__audit",
        ];

        Assert.Equal(topics.Where(common.Reads), topics.Where(hold.Holds));
    }

    [Fact]
    public void A_sink_whose_topics_are_a_secret_holds_those_that_it_has_found()
    {
        var topics = SinkPatterns.Of("custom", ConnectHarness.Settings("topics={env:CONNECT_TOPICS}"))!;
        var state = StoredState.Empty.With(SinkState.Tasks, 1).With(SinkState.TopicIds["orders"], $"{Guid.AllBitsSet}");

        var hold = SinkHold.Of("copy", "custom", topics, state)!;

        Assert.Equal((true, false), (hold.Holds("orders"), hold.Holds("other")));
    }

    /// <summary>A new kind belongs here or in <see cref="SinkHold.IsBuiltInSink"/>.</summary>
    [Fact]
    public void Every_built_in_sink_holds_before_its_first_run() => Assert.Equal(
        ["files", "http-poll", "link", "mirror", "mongodb", "mysql", "postgres", "scan", "verify"],
        new ConnectOptions().Kinds.Keys.Where(kind => !SinkHold.IsBuiltInSink(kind)).Order(StringComparer.Ordinal));
}
