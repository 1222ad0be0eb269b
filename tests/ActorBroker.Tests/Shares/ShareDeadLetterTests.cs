using ActorBroker.Groups.Sharing;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages.Delivery;
using ActorBroker.Shares;
using ActorBroker.Tests.Support;
using ActorBroker.Topics;

namespace ActorBroker.Tests.Shares;

/// <summary>What becomes of a failed record in a group without settings.</summary>
public sealed class ShareDeadLetterTests(ShareNode node) : IClassFixture<ShareNode>
{
    [Fact]
    public void Every_group_has_a_valid_topic_of_its_own()
    {
        string[] groups =
        [
            "a-b", "a b", "a/b", "a.b", "a_b", "ü", "a", "a.replayed", "a_replayed", "a.retry", "a.dead-letters", new('x', 240),
            new('x', 1000),
        ];

        string[] topics = [.. groups.Select(group => ShareDeadLetterTopics.NameOf(group))];

        Assert.Distinct(topics.Concat(topics.Select(topic => topic + ".replayed")).Select(topic => topic.Replace('.', '_')));
        Assert.All(topics, topic => Assert.Null(TopicNames.Validate(topic + ".replayed")));
        Assert.Equal(["dlq.a-b", "dlq.a-b-c8687a08aa5d6ed2"], topics[..2]);
    }

    [Theory]
    [InlineData(-1, true, new long[] { 1000, 4000, 16_000, 64_000, 256_000, 300_000 })]
    [InlineData(-1, false, new long[] { 0, 0 })]
    [InlineData(0, true, new long[] { 0, 0 })]
    [InlineData(50, false, new long[] { 50, 100, 200 })]
    public void The_default_backoff_is_only_for_members_that_ask(int setting, bool isWanted, long[] waits) => Assert.Equal(
        waits, waits.Select((_, at) => new ShareGroupConfig { BackoffMs = setting }.BackoffAfter(at + 1, isWanted)));

    [Fact]
    public async Task An_exhausted_record_is_copied_even_after_its_dead_letter_topic_was_deleted()
    {
        await node.CreateAsync("again", ["a"]);
        using var member = await node.ConnectAsync("again");
        await member.FetchAsync();
        await member.AcknowledgeAsync(0, 0, AcknowledgeType.Reject);
        await node.UntilOffsetAsync("again", 1, 0);
        await DeleteAsync("dlq.again");

        await node.Client.ProduceAsync("again", 0, "b");
        for (var delivery = 1; delivery <= 5; delivery++)
        {
            Assert.Equal($"b{delivery}", await member.FetchAsync());
            await member.AcknowledgeAsync(1, 1, AcknowledgeType.Release);
        }

        await node.UntilOffsetAsync("again", 2, 0);
        Assert.Equal(["b"], await node.Client.ConsumeAsync("dlq.again", 0));
    }

    /// <summary>The first topic makes the name collide. The second has the name, but belongs to an application.</summary>
    [Theory]
    [InlineData("blocked", "dlq_blocked")]
    [InlineData("foreign", "dlq.foreign")]
    public async Task A_rejected_record_waits_while_another_topic_is_in_the_way(string name, string obstacle)
    {
        await node.Client.CreateTopicAsync(obstacle, 1);
        await node.CreateAsync(name, ["a"]);
        using var member = await node.ConnectAsync(name);
        await member.FetchAsync();
        await member.AcknowledgeAsync(0, 0, AcknowledgeType.Reject);
        for (var round = 0; round < 3; round++)
        {
            node.Clock.Advance(TimeSpan.FromSeconds(2));
            Assert.Equal("", await member.FetchAsync(waitMs: 0));
            Assert.Equal((0, 1), await node.OffsetAsync(name));
        }

        await DeleteAsync(obstacle);

        await node.UntilOffsetAsync(name, 1, 0);
        Assert.Equal(["a"], await node.Client.ConsumeAsync($"dlq.{name}", 0));
    }

    [Theory]
    [InlineData("dlq.lasting", "flush.ms", "-1")]
    [InlineData("dlq.brief", "retention.ms", "1000")]
    public async Task A_topic_that_accepts_dead_letters_keeps_them_unless_it_has_its_own_retention(string topic, string own, string kept)
    {
        await node.Client.CreateTopicAsync(topic, 1, (ShareSettingNames.AcceptsDeadLetters, "true"), (own, "1000"));

        var request = new DescribeConfigsRequest();
        request.Resources.Add(new() { ResourceType = 2, ResourceName = topic, ConfigurationKeys = ["retention.ms"] });

        Assert.Equal(kept, (await node.Client.AskAsync<DescribeConfigsResponse>(request, 1)).Results[0].Configs[0].Value);
    }

    private async Task DeleteAsync(string topic)
    {
        var request = new DeleteTopicsRequest { TopicNames = [topic], TimeoutMs = 30_000 };
        Assert.Equal(ErrorCode.None, (ErrorCode)(await node.Client.AskAsync<DeleteTopicsResponse>(request, 4)).Responses[0].ErrorCode);
    }
}
