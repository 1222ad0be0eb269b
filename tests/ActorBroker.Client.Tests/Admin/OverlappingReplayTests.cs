using System.Text;
using ActorBroker.Client.DeadLetters;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Client.Tests.Admin;

/// <summary>No dead letter is sent twice by replays that overlap, are cancelled or fail.</summary>
public sealed class OverlappingReplayTests(RemoteNode remote) : IClassFixture<RemoteNode>
{
    /// <summary>Several pages.</summary>
    private const int Count = 3000;

    private readonly string _target = $"t{Guid.NewGuid():N}";

    private BrokerAdmin Admin => remote.Client.Admin;

    private string Letters => $"{_target}-dead-letters";

    [Fact]
    public async Task A_second_replay_is_refused_while_the_first_runs()
    {
        await WriteAsync(Count);
        var letter = (await Admin.FindDeadLetterAsync(Letters, new(0, new Offset(Count - 1))))!;
        using var resume = new ManualResetEventSlim();
        var paused = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var first = Task.Run(() => Admin.ReplayDeadLettersAsync(Letters, to: _target, progress: new Observer(_ =>
        {
            paused.TrySetResult();
            resume.Wait();
        })));
        await Task.WhenAny(paused.Task, first);
        using var other = new BrokerAdmin(Admin.Options);

        var ofAll = await Xunit.Record.ExceptionAsync(() => other.ReplayDeadLettersAsync(Letters, to: _target));
        var ofOne = await Xunit.Record.ExceptionAsync(() => other.ReplayDeadLetterAsync(letter, _target));
        resume.Set();
        await first;

        await AssertEachArrivedOnceAsync(Count);
        Assert.Contains("Another replay", ofAll?.Message, StringComparison.Ordinal);
        Assert.Contains("Another replay", ofOne?.Message, StringComparison.Ordinal);
        Assert.Equal(0, await other.ReplayDeadLettersAsync(Letters, to: _target));
    }

    [Fact]
    public async Task Replays_that_start_together_send_each_dead_letter_once()
    {
        await WriteAsync(Count);

        await Task.WhenAll(
            Enumerable.Range(0, 6).Select(_ => Xunit.Record.ExceptionAsync(() => Admin.ReplayDeadLettersAsync(Letters, to: _target))));

        await AssertEachArrivedOnceAsync(Count);
    }

    [Fact]
    public async Task Different_dead_letters_are_replayed_side_by_side_and_one_again_only_knowingly()
    {
        await WriteAsync(5);
        var letters = await Admin.ReadDeadLettersAsync(Letters).ToArrayAsync();

        await Task.WhenAll(letters.Select(letter => Admin.ReplayDeadLetterAsync(letter, _target)));
        await Assert.ThrowsAsync<BrokerException>(() => Admin.ReplayDeadLetterAsync(letters[0], _target));

        await AssertEachArrivedOnceAsync(5);
        await Admin.ReplayDeadLetterAsync((await Admin.FindDeadLetterAsync(Letters, letters[0].Id))!, _target);
        Assert.Equal(6, (await ArrivedAsync()).Length);
    }

    [Fact]
    public async Task A_cancelled_replay_stops_and_the_next_one_sends_the_rest()
    {
        await WriteAsync(Count);
        using var cancel = new CancellationTokenSource();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(
            () => Admin.ReplayDeadLettersAsync(Letters, to: _target, progress: new Observer(_ => cancel.Cancel()), ct: cancel.Token));
        Assert.InRange((await ArrivedAsync()).Length, 1, Count - 1);
        await Admin.ReplayDeadLettersAsync(Letters, to: _target);

        await AssertEachArrivedOnceAsync(Count);
    }

    [Fact]
    public async Task Dead_letters_before_one_that_the_target_refuses_are_not_sent_again()
    {
        await WriteAsync(500, largeAt: 400, targetBytesMax: "30000");

        await Assert.ThrowsAnyAsync<BrokerException>(() => Admin.ReplayDeadLettersAsync(Letters, to: _target));
        await Assert.ThrowsAnyAsync<BrokerException>(() => Admin.ReplayDeadLettersAsync(Letters, to: _target));

        await AssertEachArrivedOnceAsync(400);
    }

    [Fact]
    public async Task After_a_killed_replay_the_next_one_warns_and_the_one_after_it_sends()
    {
        await WriteAsync(3);
        var letters = await DeadLetterAdmin.DescribeAsync(Admin, Letters, CancellationToken.None);
        await Admin.CreateTopicAsync(ReplayMarks.TopicFor(Letters));
        var killed = new RecordAppender(Admin, await Admin.NewProducerAsync());
        var longAgoMs = (DateTimeOffset.UtcNow - (2 * ReplayClaims.Lifetime)).ToUnixTimeMilliseconds();
        killed.Add(ReplayMarks.PartitionFor(letters), longAgoMs, ReplayClaim.KeyOf(letters), "begin killed all"u8.ToArray(), []);
        await killed.FlushAsync(CancellationToken.None);

        var refused = await Assert.ThrowsAsync<BrokerException>(() => Admin.ReplayDeadLettersAsync(Letters, to: _target));

        Assert.Contains("Repeat the replay to send them anyway", refused.Message, StringComparison.Ordinal);
        Assert.Empty(await ArrivedAsync());
        Assert.Equal(3, await Admin.ReplayDeadLettersAsync(Letters, to: _target));
    }

    [Theory]
    [InlineData("0 begin a all, 1 begin b all", "a")]
    [InlineData("0 begin a 0@1, 1 begin b 0@2, 2 begin c 0@1, 3 begin d all", "a b")]
    [InlineData("0 begin a all, 50 renew a, 100 begin b all", "a")]
    [InlineData("0 begin a all, 1 end a, 2 begin b all", "b")]
    [InlineData("0 begin a all, 1 begin b all, 2 end b", "a")]
    [InlineData("0 begin a all, 60 begin b all, 61 renew a", "b?")]
    [InlineData("0 begin a all, 1 abandon a, 2 begin b 0@1", "b?")]
    public void The_order_of_the_steps_decides_who_holds_a_claim(string secondsAndSteps, string holders)
    {
        var claims = new ReplayClaims();

        foreach (var step in secondsAndSteps.Split(", ").Select(each => each.Split(' ', 2)))
        {
            claims.Apply(step[1], 1000 * long.Parse(step[0], provider: null));
        }

        var holding = from owner in "a b c d".Split(' ')
                      let claim = claims.Of(owner)
                      where claim is not null
                      select claim.FollowsAbandoned ? $"{owner}?" : owner;
        Assert.Equal(holders, string.Join(' ', holding));
    }

    private async Task WriteAsync(int count, int largeAt = -1, string targetBytesMax = "1000000")
    {
        var settings = new Dictionary<string, string> { ["max.message.bytes"] = targetBytesMax };
        await Admin.CreateTopicAsync(new NewTopic(_target, Partitions: 1, Configs: settings));
        await Admin.CreateTopicAsync(new NewTopic(Letters, Partitions: 1));
        var (writer, now) = (new RecordAppender(Admin, await Admin.NewProducerAsync()), DateTimeOffset.UtcNow);
        for (var i = 0; i < count; i++)
        {
            writer.Add(
                new TopicPartition(Letters, 0), now.ToUnixTimeMilliseconds(), Encoding.UTF8.GetBytes($"{i:d5}"),
                new byte[i == largeAt ? 50_000 : 100], DeadLetter.HeadersFor([], "failed", $"{_target}-0@{i}", now));
        }

        await writer.FlushAsync(CancellationToken.None);
    }

    private async Task<string[]> ArrivedAsync() =>
        await Admin.ReadDeadLettersAsync(_target).Select(record => Encoding.UTF8.GetString(record.Key!)).ToArrayAsync();

    private async Task AssertEachArrivedOnceAsync(int count) =>
        Assert.Equal(Enumerable.Range(0, count).Select(i => $"{i:d5}"), (await ArrivedAsync()).Order(StringComparer.Ordinal));

    private sealed class Observer(Action<long> report) : IProgress<long>
    {
        public void Report(long value) => report(value);
    }
}
