using System.Collections.Concurrent;
using System.Threading.Channels;
using ActorBroker.Client.Tests.Retrying;
using ActorBroker.Kafka;
using ActorBroker.Messages;
using ActorBroker.Tests.Support;

namespace ActorBroker.Client.Tests.Processing;

[Collection(nameof(RetryNode))]
public sealed class ProcessingTests(RetryNode node)
{
    [Fact]
    public async Task Other_keys_continue_beside_a_slow_one_and_only_finished_records_are_committed()
    {
        await node.WriteAsync("beside", ["b1", "a1", "a2", "b2", "c1", "b3"]);
        var seen = Channel.CreateUnbounded<string>();
        await using (Start(Options("beside") with { ConcurrencyByKey = 3 }, (record, ct) =>
        {
            seen.Writer.TryWrite(record.Value);
            return record.Value == "a1" ? new TaskCompletionSource().Task.WaitAsync(ct) : Task.CompletedTask;
        }))
        {
            Assert.Equal(["a1", "b1", "b2", "b3", "c1"], (await TakeAsync(seen, 5)).Order());
            await node.UntilCommittedAsync("beside", 1);
        }

        // The next member processes only the unfinished records.
        await using var next = Start(Options("beside"), async (record, ct) => await seen.Writer.WriteAsync(record.Value, ct));
        await node.UntilCommittedAsync("beside", 6);
        Assert.Equal(["a1", "a2"], await TakeAsync(seen, seen.Reader.Count));
    }

    [Fact]
    public async Task Offsets_without_a_record_leave_no_lag()
    {
        await node.WriteAsync("marked", []);
        await using var producer = node.Client.CreateProducer<string, string>(new() { TransactionalId = "marked" });
        await using var transaction = await producer.BeginTransactionAsync();
        await producer.SendAsync(new("marked", "a", "a1"));
        await transaction.CommitAsync();

        await using var run = Start(Options("marked"), (_, _) => Task.CompletedTask);

        await node.UntilCommittedAsync("marked", 2);
    }

    [Fact]
    public async Task Without_retries_an_exception_ends_processing_and_its_record_is_not_committed()
    {
        await node.WriteAsync("thrown", ["a1", "a2", "a3"]);

        await using var run = Start(
            Options("thrown"), (record, _) => record.Value == "a2" ? throw new InvalidDataException("no") : Task.CompletedTask);

        await Assert.ThrowsAsync<InvalidDataException>(() => run.Ended);
        Assert.Equal(1, await node.CommittedOffsetAsync("thrown"));
    }

    [Fact]
    public async Task With_overtaking_a_key_continues_while_its_record_is_in_the_retry_topic()
    {
        await node.WriteAsync("loose", ["a1", "a2"]);
        var seen = Channel.CreateUnbounded<string>();

        await using var run = Start(Options("loose", "10ms") with { AllowsOvertaking = true }, (record, _) =>
        {
            seen.Writer.TryWrite($"{record.Value}/{record.Retries} {record.Topic}");
            return record.Value == "a1" ? throw new InvalidDataException("no stock") : Task.CompletedTask;
        });

        Assert.Equal(["a1/0 loose", "a1/1 loose.retry", "a2/0 loose"], (await TakeAsync(seen, 3)).Order());
        Assert.StartsWith(
            "System.IO.InvalidDataException: no stock", Assert.Single(await node.DeadLettersAsync("loose", 1)).Exception,
            StringComparison.Ordinal);
        await node.UntilCommittedAsync("loose", 2);
    }

    [Fact]
    public async Task By_default_a_key_waits_until_its_record_is_a_dead_letter()
    {
        await node.WriteAsync("strict", ["a1", "a2"]);
        var seen = Channel.CreateUnbounded<string>();

        await using var run = Start(Options("strict", "10ms,20ms"), (record, _) =>
        {
            seen.Writer.TryWrite($"{record.Value}/{record.Retries}");
            if (record.Value == "a1") record.Nack("no stock");
            return Task.CompletedTask;
        });

        Assert.Equal(["a1/0", "a1/1", "a1/2", "a2/0"], await TakeAsync(seen, 4));
        var letter = Assert.Single(await node.DeadLettersAsync("strict", 1));
        Assert.Equal(("no stock", "strict-0@0", 3), (letter.Reason, letter.Origin, letter.Attempts));

        // The dead letter passed through the retry topic undelivered, and leaves no lag there.
        TopicPartition retries = new("strict.retry", 0);
        await Eventually.TrueAsync(async () => (await node.Client.Admin.GroupOffsetsAsync("strict")).GetValueOrDefault(retries)?.Offset
            == (await node.Client.Admin.OffsetsAsync([retries], OffsetSpec.Latest))[retries].Offset);
    }

    [Fact]
    public async Task Record_without_a_key_waits_in_the_retry_topic_and_holds_back_no_commit()
    {
        await node.WriteAsync("keyless", []);
        await using var producer = node.Client.CreateProducer<string?, string>();
        await producer.SendAsync(new("keyless", null, "a1"));

        await using var run = Start(Options("keyless", "1h"), (_, _) => throw new InvalidDataException("no stock"));

        await node.UntilCommittedAsync("keyless", 1);
    }

    [Fact]
    public async Task Retries_that_outlast_the_retention_of_their_topic_are_refused()
    {
        await node.Client.Admin.CreateTopicAsync(
            new NewTopic("brief", 1, Configs: new Dictionary<string, string> { ["retention.ms"] = "3600000" }));
        await node.WriteAsync("brief", ["a1"]);

        await using var run = Start(Options("brief", "30m,30m"), (_, _) => throw new InvalidDataException("no stock"));

        var refused = await Assert.ThrowsAsync<GroupException>(() => run.Ended);
        Assert.Matches("brief keeps records for 1h.*retries take 1h.*AllowsOvertaking", refused.Message);
    }

    [Fact]
    public async Task Fetch_is_retried_while_the_broker_disagrees_about_the_topic_id()
    {
        await node.WriteAsync("inconsistent", ["a1"]);
        using var refusal = node.Node.Faults.Refuse(ApiKey.Fetch, ErrorCode.InconsistentTopicId, times: 2, topic: "inconsistent");
        await using var consumer = node.Client.CreateConsumer<string, string>(new() { GroupId = "inconsistent" });

        consumer.Subscribe("inconsistent");

        Assert.Equal("a1", (await consumer.FirstAsync().AsTask().WaitAsync(RetryNode.TimeLimit)).Value);
        Assert.Equal(2, refusal.Felt);
    }

    [Theory]
    [InlineData("capped", true)]
    [InlineData("capped-in-order", false)]
    public async Task Delay_above_the_maximum_is_capped(string name, bool allowsOvertaking)
    {
        await node.WriteAsync(name, ["a1"]);
        await node.Client.Admin.SetRetriesAsync(name, RetrySettings.After("1ms"));
        await node.Client.Admin.AlterConfigsAsync($"{name}.retry", new Dictionary<string, string> { ["delivery.delay.max.ms"] = "20" });

        await using var run = Start(Options(name, "1ms") with { AllowsOvertaking = allowsOvertaking }, (record, _) =>
        {
            record.Nack("later", after: TimeSpan.FromDays(30));
            return Task.CompletedTask;
        });

        Assert.Equal(2, Assert.Single(await node.DeadLettersAsync(name, 1)).Attempts);
    }

    [Fact]
    public async Task Backoff_and_attempt_count_survive_a_restart_without_blocking_other_keys()
    {
        await node.WriteAsync("restart", ["a1", "b1", "a2", "b2"]);
        var seen = Channel.CreateUnbounded<string>();
        await using (Start(Options("restart", "1h"), HandleAsync))
        {
            Assert.Equal(["a1/0", "b1/0", "b2/0"], await TakeAsync(seen, 3));
        }

        await node.WriteAsync("restart", ["a3", "b3"]);
        await using (Start(Options("restart", "1h"), HandleAsync))
        {
            Assert.Equal(["b3/0"], await TakeAsync(seen, 1));
        }

        // A backoff is capped by the group's maximum delay, so lowering that ends the one-hour wait.
        Assert.Equal(0, await node.CommittedOffsetAsync("restart"));
        await node.Client.Admin.AlterConfigsAsync(
            "restart.retry", new Dictionary<string, string> { ["retry.delays"] = "1ms", ["delivery.delay.max.ms"] = "1" });
        await using var last = Start(Options("restart", "1ms"), HandleAsync);
        await node.UntilCommittedAsync("restart", 6);
        Assert.Equal(["a1/1", "a2/0", "a3/0"], await TakeAsync(seen, seen.Reader.Count));

        Task HandleAsync(ConsumeResult<string, string> record, CancellationToken ct)
        {
            if (record is { Value: "a1", Retries: 0 }) record.Nack();
            seen.Writer.TryWrite($"{record.Value}/{record.Retries}");
            return Task.CompletedTask;
        }
    }

    [Fact]
    public async Task Each_key_keeps_its_order_while_members_come_and_go_and_records_fail()
    {
        const int Rounds = 4, Each = 10;
        var options = Options("members", "5ms") with { ConcurrencyByKey = 4, MaxPending = 16 };
        ConcurrentDictionary<string, int> next = [];
        ConcurrentQueue<string> wrong = [];
        List<Run> members = [];
        for (var round = 0; round < Rounds; round++)
        {
            await node.WriteAsync(
                "members", from number in Enumerable.Range(round * Each, Each) from key in "abcdefghijkl" select $"{key}{number}",
                partitions: 4);
            members.Add(Start(options, HandleAsync));
            await Eventually.TrueAsync(async () => (await node.Client.Admin.DescribeGroupAsync("members")).Members.Length == members.Count);
            if (members.Count < 3) continue;
            await members[0].DisposeAsync();
            members.RemoveAt(0);
        }

        await Eventually.TrueAsync(() => next.Values.Sum() >= 12 * Rounds * Each || !wrong.IsEmpty, RetryNode.TimeLimit);
        foreach (var member in members) await member.DisposeAsync();
        Assert.Empty(wrong);

        Task HandleAsync(ConsumeResult<string, string> record, CancellationToken ct)
        {
            var (number, due) = (int.Parse(record.Value.AsSpan(1), provider: null), next.GetValueOrDefault(record.Key));
            if (number > due) wrong.Enqueue($"{record.Value} before {due}");
            if (number % 3 == 0 && record.Retries == 0) record.Nack();
            else if (number == due) next[record.Key] = due + 1;
            return Task.CompletedTask;
        }
    }

    [Fact]
    public async Task Record_whose_retry_is_rejected_is_not_committed()
    {
        await node.WriteAsync("refused", ["a1", "b1", "c1"]);
        using var refusal = node.Node.Faults.Refuse(ApiKey.Produce, ErrorCode.InvalidRecord, topic: "refused.retry");

        await using var run = Start(
            Options("refused", "1ms"), (record, _) => record.Value == "b1" ? throw new InvalidDataException("no") : Task.CompletedTask);

        await Assert.ThrowsAsync<ProduceException>(() => run.Ended);
        Assert.Equal(1, await node.CommittedOffsetAsync("refused"));
    }

    [Fact]
    public async Task Options_that_cannot_be_used_are_named()
    {
        await RefusedAsync("set Retry", Options("wrong") with { AllowsOvertaking = true });
        await RefusedAsync("ConcurrencyByKey is 0", Options("wrong") with { ConcurrencyByKey = 0 });
        await RefusedAsync(
            "commits periodically", Options("wrong") with { Consumer = new() { GroupId = "g", CommitMode = CommitMode.Manual } });
        await RefusedAsync("would loop forever", Options("wrong", "1s") with { Topics = ["wrong.dead-letters"] });

        async Task RefusedAsync(string words, ProcessingOptions<string, string> options) => Assert.Contains(
            words, (await Assert.ThrowsAsync<ArgumentException>(() => Start(options, (_, _) => Task.CompletedTask).Ended)).Message,
            StringComparison.Ordinal);
    }

    private static ProcessingOptions<string, string> Options(string name, string? delays = null) => new()
    {
        Topics = [name],
        Consumer = new() { GroupId = name, Retry = delays is null ? null : RetrySettings.After(delays) },
    };

    private static Task<List<string>> TakeAsync(Channel<string> seen, int count) =>
        seen.Reader.ReadAllAsync().Take(count).ToListAsync().AsTask().WaitAsync(RetryNode.TimeLimit);

    private Run Start(ProcessingOptions<string, string> options, Func<ConsumeResult<string, string>, CancellationToken, Task> handler)
    {
        var stop = new CancellationTokenSource();
        return new Run(node.Client.ProcessAsync(options, handler, stop.Token), stop);
    }

    private sealed class Run(Task processing, CancellationTokenSource stop) : IAsyncDisposable
    {
        public Task Ended => processing.WaitAsync(RetryNode.TimeLimit);

        public async ValueTask DisposeAsync()
        {
            using var owned = stop;
            if (processing.IsCompleted) return;
            await stop.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Ended);
        }
    }
}
