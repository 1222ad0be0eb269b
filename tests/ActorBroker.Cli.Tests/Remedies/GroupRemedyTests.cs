using ActorBroker.Cli.Tests.Why;
using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Tests.Support;

namespace ActorBroker.Cli.Tests.Remedies;

/// <summary>Consumer groups, their retries and their dead letters.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class GroupRemedyTests : RemedyFixture
{
    /// <summary>A name that only survives a shell in quotes.</summary>
    private const string Group = "ann's $group";

    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(60);

    [Fact]
    [Trait("Remedy", "nobody-reads")]
    public async Task A_group_that_is_not_needed_is_deleted()
    {
        await StartAsync();
        await Cluster.CommitAsync(Group, 1);

        await User.FollowAsync("nobody-reads", Group, "groups delete");

        Assert.Null(await Cluster.Node.CommittedAsync(Group, "orders"));
        await ExpectRecoveredAsync();
    }

    [Theory]
    [Trait("Remedy", "records-missed")]
    [InlineData(2, "2=c ")]
    [InlineData(3, "")]
    public async Task A_stopped_group_continues_at_the_oldest_record_that_is_left(long start, string left)
    {
        await StartAsync();
        await Cluster.CommitAsync(Group, 1);
        await Cluster.Admin.DeleteRecordsAsync(new("orders", 0), new Offset(start));

        await User.FollowAsync("records-missed", Group, "groups reset-offsets");

        await ExpectRecoveredAsync(left);
        Assert.Equal(start, await Cluster.Node.CommittedAsync(Group, "orders"));
    }

    [Fact]
    [Trait("Remedy", "records-missed")]
    public async Task A_running_group_is_not_reset_and_its_next_commit_ends_the_finding()
    {
        await StartAsync();
        await Cluster.CommitAsync(Group, 1);
        using var member = await ConsumerProtocolMember.ConnectAsync(Cluster.Node, Group, "slow");
        await member.AwaitAsync(partitions: 1);
        await Cluster.Admin.DeleteRecordsAsync(new("orders", 0), new Offset(2));

        await User.FollowAsync("records-missed", Group, "topics describe orders");
        await member.HeartbeatAsync(epoch: -1);

        Assert.Equal(["c"], await ReadAsGroupAsync());
        await ExpectRecoveredAsync("2=c ");
    }

    [Fact]
    [Trait("Remedy", "offset-past-end")]
    public async Task A_group_past_the_end_reads_the_next_record()
    {
        await StartAsync();
        await Cluster.CommitAsync(Group, 10);

        await User.FollowAsync("offset-past-end", Group, "groups reset-offsets");
        await Cluster.WriteAsync("d");

        Assert.Equal(["d"], await ReadAsGroupAsync());
        await ExpectRecoveredAsync($"{Orders}3=d ");
    }

    [Fact]
    [Trait("Remedy", "idle-members")]
    public async Task Each_member_gets_a_partition()
    {
        await StartAsync();
        await using var first = Subscribe("orders");
        await using var second = Subscribe("orders");

        await User.FollowAsync("idle-members", "billing", "topics add-partitions orders --total 2");

        await Eventually.GetAsync(
            () => Cluster.Admin.DescribeGroupAsync("billing"), group => group.Members is [{ Partitions: [_] }, { Partitions: [_] }]);
        await ExpectRecoveredAsync();
    }

    [Fact]
    [Trait("Remedy", "retries-unread")]
    public async Task A_failed_record_is_retried_once_the_group_subscribes_to_its_retry_topic()
    {
        await StartAsync();
        await Cluster.SucceedAsync("groups retry billing --delays 1");
        await Cluster.ProduceAsync("billing.retry", ["failed"]);
        await using (Subscribe("orders"))
        {
            Assert.Contains("orders", await User.FollowAsync("retries-unread", "billing", "groups describe"), StringComparison.Ordinal);
        }

        await using var consumer = Subscribe("orders", "billing.retry");

        var retried = await consumer.FirstAsync(record => record.Topic == "billing.retry").AsTask().WaitAsync(TimeLimit);
        Assert.Equal("failed", retried.Value);
        await ExpectRecoveredAsync();
    }

    [Fact]
    [Trait("Remedy", "no-dead-letter-topic")]
    [Trait("Remedy", "dead-letters")]
    public async Task A_dead_letter_reaches_the_new_topic_and_is_replayed()
    {
        await StartAsync();
        await Cluster.SucceedAsync("groups retry billing --delays 1");
        await Cluster.SucceedAsync("topics delete billing.dead-letters");

        await User.FollowAsync("no-dead-letter-topic", "billing.retry", "topics create billing.dead-letters");
        await Cluster.ProduceAsync("billing.retry --header retry.give-up=1 --header retry.reason=refused", ["failed"]);
        var finding = await User.ExpectAsync("dead-letters", "billing.dead-letters", "dead-letters list");
        Assert.Contains("refused", await finding.RunAsync(), StringComparison.Ordinal);
        await finding.RunQuotedAsync();

        Assert.Equal(["failed"], (await Cluster.SucceedAsync("consume billing.retry --follow --count 1")).Lines);
        await ExpectRecoveredAsync();
    }

    [Fact]
    [Trait("Remedy", "no-dead-letter-topic")]
    public async Task A_dead_letter_topic_that_was_deleted_by_mistake_returns_with_its_records()
    {
        await StartAsync();
        await Cluster.SucceedAsync("groups retry billing --delays 1");
        await Cluster.ProduceAsync("billing.retry --header retry.give-up=1", ["failed"]);
        var deadLetters = await User.ExpectAsync("dead-letters", "billing.dead-letters", "dead-letters list");
        await Cluster.SucceedAsync("topics delete billing.dead-letters");

        await (await User.ExpectAsync("no-dead-letter-topic", "billing.retry", "topics create")).RunQuotedAsync();

        Assert.Equal("0=failed ", await Cluster.ReadAsync("billing.dead-letters"));
        await deadLetters.RunQuotedAsync();
        await ExpectRecoveredAsync();
    }

    private async Task<string[]> ReadAsGroupAsync() => (await Cluster.SucceedAsync("consume orders --group", Group)).Lines;

    private Consumer<string, string> Subscribe(params string[] topics)
    {
        var consumer = Client.CreateConsumer<string, string>(new() { GroupId = "billing", OffsetReset = OffsetReset.Earliest });
        consumer.Subscribe(topics);
        return consumer;
    }
}
