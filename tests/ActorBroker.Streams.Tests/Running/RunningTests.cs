using System.Text;
using ActorBroker.Client;
using ActorBroker.Messages;
using ActorBroker.Streams.Tests.Support;
using ActorBroker.Tests.Support;
using Akka.Actor;
using static ActorBroker.Streams.Tests.Support.StreamNode;

namespace ActorBroker.Streams.Tests.Running;

/// <summary>Topologies that run against a broker.</summary>
public sealed class RunningTests(StreamNode node) : IClassFixture<StreamNode>
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Word_count_continues_after_a_restart(bool isExactlyOnce)
    {
        var (from, to) = (await node.NewTopicAsync(3), await node.NewTopicAsync());
        var topology = new Topology($"counts-{from}");
        topology.Stream<string, string>(from).KeyBy(word => word.Value).Count("counted").To(to);
        if (!isExactlyOnce)
        {
            topology.AtLeastOnce();
        }

        for (var run = 1; run <= 2; run++)
        {
            await node.FillAsync(from, 300, i => i % 3);    // each run sends every value once
            using var stop = new CancellationTokenSource();
            var running = topology.RunAsync(node.System, ct: stop.Token);
            await Eventually.TrueAsync(async () => running.IsCompleted || (await node.ReadAsync<string, long>(to)).Length == 300 * run);
            await stop.CancelAsync();
            await WithTimeout(running);
        }

        var counts = await node.ReadAsync<string, long>(to);
        Assert.Equal(600, counts.Length);
        Assert.All(counts.GroupBy(count => count.Key), word => Assert.Equal([1L, 2L], word.Select(count => count.Value)));
    }

    /// <summary>Each partition's backlog is read at a different speed, and one may finish before another has started.</summary>
    [Theory]
    [Trait(Tier.Name, Tier.Integration)]
    [Trait(Tier.Name, Tier.Gate)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task No_event_of_a_backlog_is_late_after_repartitioning(bool isExactlyOnce)
    {
        const int Each = 10_000;
        const int Partitions = 3;
        var (from, to) = (await node.NewTopicAsync(Partitions), await node.NewTopicAsync());
        var topology = new Topology($"backlog-{from}").IdleAfter(TimeSpan.Zero);
        topology.Stream<string, string>(from).Where(e => e.Value.Length > 0).KeyBy(_ => "all").KeyBy(e => e.Key)
            .Window(Tumbling.Of(TimeSpan.FromSeconds(1))).Count("counted", Emit.OnClose).To(to);
        if (!isExactlyOnce)
        {
            topology.AtLeastOnce();
        }

        var value = new string('x', 100);
        for (var run = 1; run <= 2; run++)    // in the second run, all partitions resume an hour later
        {
            var hour = DateTimeOffset.UnixEpoch + TimeSpan.FromHours(run);
            await using (var producer = node.Client.CreateProducer<string, string>())
            {
                await WithTimeout(Task.WhenAll(Enumerable.Range(0, Each * Partitions).Select(i =>
                    producer.SendAsync(
                        new(from, null, value) { Partition = i / Each, Timestamp = hour + TimeSpan.FromMilliseconds(i % Each * 100) }))));
            }

            using var stop = new CancellationTokenSource();
            var running = topology.RunAsync(node.System, ct: stop.Token);
            await Eventually.GetAsync(
                async () => (await node.ReadAsync<Windowed<string>, long>(to, topology)).Sum(window => window.Value),
                count => count == run * Each * Partitions || running.IsCompleted, TimeSpan.FromMinutes(2));
            await stop.CancelAsync();
            await WithTimeout(running);
        }

        Assert.Empty(await node.ReadAsync($"{topology.Name}-counted-late"));
        Assert.All(await node.ReadAsync<Windowed<string>, long>(to, topology), window => Assert.Equal(10 * Partitions, window.Value));
    }

    /// <summary>The first partition ends an hour before the others, and emits its last result long after they have finished.</summary>
    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task No_result_of_a_backlog_is_late_for_the_next_window()
    {
        int[] seconds = [1, 3600, 3000];
        var (from, to) = (await node.NewTopicAsync(seconds.Length), await node.NewTopicAsync());
        var topology = new Topology($"chain-{from}").IdleAfter(TimeSpan.Zero).AssumeCoPartitioned();
        topology.Stream<string, string>(from).Window(Sessions.Of(TimeSpan.FromSeconds(4))).Count("first")
            .KeyBy(_ => "all").Window(Tumbling.Of(TimeSpan.FromSeconds(1))).Count("second", Emit.OnClose).To(to);
        await using (var producer = node.Client.CreateProducer<string, string>())
        {
            await WithTimeout(Task.WhenAll(seconds.SelectMany((count, partition) => Enumerable.Range(0, count).Select(second =>
                producer.SendAsync(
                    new(from, $"{second}", "")
                    {
                        Partition = partition,
                        Timestamp = DateTimeOffset.UnixEpoch.AddDays(1).AddSeconds(second),
                    })))));
        }

        using var stop = new CancellationTokenSource();
        var running = topology.RunAsync(node.System, ct: stop.Token);
        await Eventually.GetAsync(
            async () => (await node.ReadAsync<byte[], long>(to)).Sum(window => window.Value), count => count == seconds.Sum(),
            TimeSpan.FromMinutes(2));
        await stop.CancelAsync();
        await WithTimeout(running);
    }

    [Fact]
    public async Task Unreadable_global_table_record_fails_the_run_or_becomes_a_dead_letter()
    {
        var (from, rates, to) = (await node.NewTopicAsync(), await node.NewTopicAsync(isCompacted: true), await node.NewTopicAsync());
        await node.FillAsync(rates, 1);
        var topology = new Topology($"global-{from}");
        topology.Stream<string, string>(from).Join(topology.GlobalTable<string, int[]>(rates), e => e.Key, (value, _) => value).To(to);

        Assert.Equal(rates, (await Assert.ThrowsAsync<StreamException>(() => WithTimeout(topology.RunAsync(node.System)))).Partition.Topic);

        using var stop = new CancellationTokenSource();
        var running = topology.WithDeadLetters(to).RunAsync(node.System, ct: stop.Token);
        await Eventually.GetAsync(() => node.ReadAsync(to), deadLetters => deadLetters is ["0"]);
        await stop.CancelAsync();
        await WithTimeout(running);
    }

    /// <summary>The third run reuses the first run's state folder, and restores only the changelog records that the second run
    /// wrote.</summary>
    [Fact]
    public async Task State_on_disk_is_reused_after_a_restart()
    {
        var (from, to) = (await node.NewTopicAsync(), await node.NewTopicAsync());
        var topology = new Topology($"disk-{from}");
        topology.Stream<string, string>(from).Count("counted").To(to);
        var path = Directory.CreateTempSubdirectory("actorbroker-state-").FullName;
        try
        {
            for (var run = 1; run <= 3; run++)
            {
                await node.FillAsync(from, 100);
                using var stop = new CancellationTokenSource();
                // The second run acts as another instance.
                var running = topology.RunAsync(node.System, new StreamOptions { StateFolder = run == 2 ? null : path }, stop.Token);
                await Eventually.TrueAsync(async () => running.IsCompleted || (await node.ReadAsync<string, long>(to)).Length == 100 * run);
                await stop.CancelAsync();
                await WithTimeout(running);
            }

            Assert.All(
                (await node.ReadAsync<string, long>(to)).GroupBy(count => count.Key),
                word => Assert.Equal([1L, 2L, 3L], word.Select(count => count.Value)));
        }
        finally
        {
            Directory.Delete(path, recursive: true);
        }
    }

    /// <summary>Each count must appear once and in order: nothing is lost or duplicated, and no uncommitted state survives.</summary>
    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task Counts_stay_correct_while_members_join_leave_and_crash()
    {
        const int Keys = 20;
        const int Each = 100;
        var (from, to) = (await node.NewTopicAsync(4), await node.NewTopicAsync(2));
        var topology = new Topology($"members-{from}");
        topology.Stream<string, string>(from).KeyBy(word => word.Value).Count("counted").To(to);
        var options = new StreamOptions { TransactionTimeout = TimeSpan.FromSeconds(2) };
        var (random, path) = (new Random(7), Directory.CreateTempSubdirectory("actorbroker-state-").FullName);
        var members = new List<(ActorSystem System, Task Running, CancellationTokenSource Stop)>();
        await using var producer = node.Client.CreateProducer<string, string>();
        for (var i = 0; i < Each; i++)
        {
            await WithTimeout(Task.WhenAll(Enumerable.Range(0, Keys).Select(key => producer.SendAsync(new(from, null, $"word-{key}")))));
            if (i % 5 == 4)
            {
                // Members come and go while they work.
                await Eventually.TrueAsync(async () => (await node.ReadAsync<string, long>(to)).Length >= Keys * (i - 5));
            }

            if (i % 10 == 0 || members.Count == 0)
            {
                var stop = new CancellationTokenSource();
                var system = node.NewSystem();
                members.Add(
                    (system,
                        topology.RunAsync(
                            system, options with { StateFolder = i % 20 == 0 ? Path.Combine(path, $"{i}") : null, IsStandby = i % 30 < 20 },
                            stop.Token), stop));
            }
            else if (i % 10 == 5 && members.Count > 1)
            {
                var leaver = members[random.Next(members.Count)];
                members.Remove(leaver);
                await EndAsync(leaver, isGraceful: random.Next(2) == 0);
            }
        }

        await Eventually.TrueAsync(async () => (await node.ReadAsync<string, long>(to)).Length >= Keys * Each);
        await Task.WhenAll(members.Select(member => EndAsync(member, isGraceful: true)));
        Directory.Delete(path, recursive: true);
        var counts = await node.ReadAsync<string, long>(to);
        Assert.Equal(Keys, counts.DistinctBy(count => count.Key).Count());
        Assert.All(
            counts.GroupBy(count => count.Key),
            word => Assert.Equal(Enumerable.Range(1, Each).Select(count => (long)count), word.Select(count => count.Value)));

        static async Task EndAsync((ActorSystem System, Task Running, CancellationTokenSource Stop) member, bool isGraceful)
        {
            if (isGraceful)
            {
                await member.Stop.CancelAsync();
                await WithTimeout(member.Running);
            }

            await WithTimeout(member.System.Terminate());
            await ((Task)member.Running).WaitAsync(TimeSpan.FromSeconds(60)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            member.Stop.Dispose();
        }
    }

    [Fact]
    public async Task Mismatched_or_missing_topics_are_reported_at_startup()
    {
        var (orders, users) = (await node.NewTopicAsync(3), await node.NewTopicAsync(2));
        var topology = new Topology($"unequal-{orders}");
        topology.Stream<string, string>(orders).Join(topology.Table<string, string>(users), (order, user) => order + user).To("out");
        var unequal = await Assert.ThrowsAsync<InvalidOperationException>(() => WithTimeout(topology.RunAsync(node.System)));
        Assert.Contains(
            $"join {users}: the topics must be co-partitioned, but their partition counts differ ({orders} 3, {users} 2)", unequal.Message,
            StringComparison.Ordinal);

        var missing = new Topology("missing");
        missing.Stream<string, string>("nowhere").To("out");
        Assert.Contains(
            "nowhere",
            (await Assert.ThrowsAsync<UnknownTopicOrPartitionException>(() => WithTimeout(missing.RunAsync(node.System)))).Message,
            StringComparison.Ordinal);
    }

    [Theory]
    [Trait(Tier.Name, Tier.Integration)]
    [Trait(Tier.Name, Tier.Gate)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Oversized_state_is_reported_with_the_event_that_caused_it(bool isExactlyOnce)
    {
        var (from, to) = (await node.NewTopicAsync(), await node.NewTopicAsync());
        await using (var producer = node.Client.CreateProducer<string, string>())
        {
            var text = new string('x', 400_000);
            await WithTimeout(
                Task.WhenAll(
                    new[] { "a", "big", "b", "big", "big", "c", "big" }.Select(
                        key => producer.SendAsync(new(from, key, key == "big" ? text : key)))));
        }

        var strict = await Assert.ThrowsAsync<StreamException>(() => WithTimeout(Texts("strict").RunAsync(node.System)));
        Assert.Equal((new TopicPartition(from, 0), 4L), (strict.Partition, strict.Offset.Value));
        Assert.Contains("texts-changelog", strict.Message, StringComparison.Ordinal);

        var lenient = Texts("lenient").WithDeadLetters();
        using var stop = new CancellationTokenSource();
        var running = lenient.RunAsync(node.System, ct: stop.Token);
        await Eventually.TrueAsync(async () => running.IsCompleted || await node.CommittedAsync(lenient.Name, from) == 7);
        await stop.CancelAsync();
        await WithTimeout(running);
        var deadLetters = (await node.ReadAsync<string, string>($"{lenient.Name}-dead-letters"))
            .Select(deadLetter => Header(deadLetter, "dead-letter.origin").Split('@')[1]);
        Assert.Equal(["4", "6"], isExactlyOnce ? deadLetters : deadLetters.Distinct());

        Topology Texts(string name)
        {
            var topology = new Topology($"{name}-{from}");
            topology.Stream<string, string>(from).Aggregate("texts", "", (text, more) => text + more).ToStream().Select(e => e.Value.Length)
                .To(to);
            return isExactlyOnce ? topology : topology.AtLeastOnce();
        }

        static string Header(ConsumeResult<string, string> deadLetter, string key) =>
            Encoding.UTF8.GetString(deadLetter.Headers.Single(header => header.Key == key).Value!);
    }

    /// <summary>Adding partitions moves keys to other partitions, away from their state, so the topology must stop.</summary>
    [Fact]
    public async Task Adding_partitions_to_a_source_fails_a_stateful_topology()
    {
        var (from, to) = (await node.NewTopicAsync(2), await node.NewTopicAsync());
        var topology = new Topology($"grown-{from}");
        topology.Stream<string, string>(from).Count("counted").To(to);
        var running = topology.RunAsync(node.System);
        await node.FillAsync(from, 10);
        await Eventually.TrueAsync(async () => (await node.ReadAsync(to)).Length == 10);
        await WithTimeout(node.Client.Admin.AddPartitionsAsync(from, 3));
        var grown = await Assert.ThrowsAsync<InvalidOperationException>(() => WithTimeout(running));
        Assert.Contains($"{from}-2 was added to a source topic", grown.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Error_names_a_state_folder_that_cannot_be_created()
    {
        var topology = new Topology("nowhere-to-write");
        topology.Stream<string, string>(await node.NewTopicAsync()).Count("counted").To("out");
        var path = Path.Combine(typeof(RunningTests).Assembly.Location, "state");
        var refused = await Assert.ThrowsAsync<InvalidOperationException>(
            () => WithTimeout(topology.RunAsync(node.System, new StreamOptions { StateFolder = path })));
        Assert.StartsWith($"State folder '{path}' cannot be created: ", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Store_with_a_changed_format_is_rejected()
    {
        var from = await node.NewTopicAsync();
        await RunAsync(topology => topology.Stream<string, string>(from).Window(Tumbling.Of(TimeSpan.FromMinutes(1))).Count("store"));
        var other = await Assert.ThrowsAsync<InvalidOperationException>(
            () => RunAsync(topology => topology.Stream<string, string>(from).Window(Tumbling.Of(TimeSpan.FromMinutes(2))).Count("store")));
        Assert.Contains(
            "has windows of 00:01:00 every 00:01:00, with one Int64 for each Utf8, and would have windows of 00:02:00", other.Message,
            StringComparison.Ordinal);

        var longer = Tumbling.Of(TimeSpan.FromMinutes(1)).Grace(TimeSpan.FromMinutes(10));
        var reopened = await Assert.ThrowsAsync<InvalidOperationException>(
            () => RunAsync(topology => topology.Stream<string, string>(from).Window(longer).Count("store")));
        Assert.Contains("after 00:00:00, and cannot open them again for 00:10:00", reopened.Message, StringComparison.Ordinal);

        await RunAsync(topology => topology.Stream<string, string>(from).Count("other"));
        var sum = await Assert.ThrowsAsync<InvalidOperationException>(
            () => RunAsync(topology => topology.Stream<string, long>(from).Reduce("other", (one, other) => one + other)));
        var keyed = await Assert.ThrowsAsync<InvalidOperationException>(
            () => RunAsync(topology => topology.Stream<string, string>(from).KeyBy(e => e.Value, "other").Count("other")));
        Assert.Contains($"has counts by the keys of {from}, and would have results", sum.Message, StringComparison.Ordinal);
        Assert.Contains("would have counts by the keys of forms-", keyed.Message, StringComparison.Ordinal);

        async Task RunAsync(Action<Topology> build)
        {
            var topology = new Topology($"forms-{from}");
            build(topology);
            using var stop = new CancellationTokenSource();
            var running = topology.RunAsync(node.System, ct: stop.Token);
            await Eventually.TrueAsync(
                async () => running.IsCompleted || (await node.Client.Admin.DescribeGroupAsync($"forms-{from}")).Members.Length == 1);
            await stop.CancelAsync();
            await WithTimeout(running);
        }
    }

    /// <summary>After the operator is fixed, the next run resumes at the failed record.</summary>
    [Fact]
    public async Task A_record_that_fails_ends_the_run_and_the_next_one_begins_with_it()
    {
        var (from, to) = (await node.NewTopicAsync(), await node.NewTopicAsync());
        await node.FillAsync(from, 10);
        var failed = await Assert.ThrowsAsync<StreamException>(
            () => WithTimeout(Build(value => value == "7" ? throw new FormatException("not this one") : value).RunAsync(node.System)));
        Assert.Equal(7, failed.Offset.Value);
        Assert.Equal(7, await node.CommittedAsync($"fails-{from}", from));

        using var stop = new CancellationTokenSource();
        var running = Build(value => value).RunAsync(node.System, ct: stop.Token);
        await Eventually.TrueAsync(async () => (await node.ReadAsync(to)).Length >= 10);
        await stop.CancelAsync();
        await WithTimeout(running);
        Assert.Equal(Enumerable.Range(0, 10).Select(i => $"{i}"), await node.ReadAsync(to));

        Topology Build(Func<string, string> select)
        {
            var topology = new Topology($"fails-{from}").ExactlyOnce();
            return topology.Stream<string, string>(from).Select(e => select(e.Value)).To(to);
        }
    }

    [Fact]
    public async Task A_global_table_is_filled_before_the_first_event_and_followed()
    {
        var (orders, countries, to) =
            (await node.NewTopicAsync(2), await node.NewTopicAsync(3, isCompacted: true), await node.NewTopicAsync());
        await using var producer = node.Client.CreateProducer<string, string>();
        await WithTimeout(producer.SendAsync(new(countries, "is", "Iceland")));
        await WithTimeout(producer.SendAsync(new(orders, "1", "is")));
        var topology = new Topology($"global-{orders}");
        topology.Stream<string, string>(orders)
            .LeftJoin(topology.GlobalTable<string, string>(countries), order => order.Value, (code, country) => country ?? code).To(to);
        using var stop = new CancellationTokenSource();
        var running = topology.RunAsync(node.System, ct: stop.Token);
        await Eventually.TrueAsync(async () => (await node.ReadAsync(to)).Length == 1);

        await WithTimeout(producer.SendAsync(new(countries, "cl", "Chile")));
        var (count, all) = (1, Array.Empty<string>());
        await Eventually.TrueAsync(async () =>
        {
            await producer.SendAsync(new(orders, $"{++count}", "cl"));
            all = await node.ReadAsync(to);
            return all.Contains("Chile");
        });
        await stop.CancelAsync();
        await WithTimeout(running);
        Assert.Equal("Iceland", all[0]);
    }

    [Fact]
    public async Task Consumed_repartition_records_are_deleted()
    {
        var (from, to) = (await node.NewTopicAsync(), await node.NewTopicAsync());
        var topology = new Topology($"sweeps-{from}");
        topology.Stream<string, string>(from).KeyBy(e => e.Value, "value").Count("counted").To(to);
        using var stop = new CancellationTokenSource();
        var running = topology.RunAsync(node.System, new StreamOptions { SweepInterval = TimeSpan.Zero }, stop.Token);
        await node.FillAsync(from, 100);
        var partition = new TopicPartition($"sweeps-{from}-value-repartition", 0);
        await Eventually.TrueAsync(async () =>
            running.IsCompleted
                || (await node.CommittedAsync(topology.Name, partition.Topic) >= 100
                    && (await node.Client.Admin.OffsetsAsync([partition], OffsetSpec.Earliest))[partition].Offset.Value >= 100));
        await stop.CancelAsync();
        await WithTimeout(running);
        Assert.Equal(100, (await node.ReadAsync<string, long>(to)).Length);
    }

    /// <summary>Another producer's open transaction blocks one of the inputs.</summary>
    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task Join_with_IdleAfter_does_not_wait_forever_for_a_blocked_input()
    {
        var (orders, payments, to) = (await node.NewTopicAsync(), await node.NewTopicAsync(), await node.NewTopicAsync());
        await using var other = node.Client.CreateProducer<string, string>(new() { TransactionalId = $"slow-{orders}" });
        await using var open = await WithTimeout(other.BeginTransactionAsync());
        await WithTimeout(other.SendAsync(new(payments, "k", "late")));
        await node.FillAsync(orders, 10);
        var topology = new Topology($"waits-{orders}").IdleAfter(TimeSpan.Zero);
        topology.Stream<string, string>(orders).LeftJoin(
            "joined", topology.Stream<string, string>(payments), Within.Of(TimeSpan.Zero), (order, payment) => order + payment).To(to);
        using var stop = new CancellationTokenSource();
        var running = topology.RunAsync(node.System, ct: stop.Token);
        await Eventually.TrueAsync(async () => running.IsCompleted || await node.CommittedAsync(topology.Name, orders) == 10);
        await stop.CancelAsync();
        await WithTimeout(running);
        Assert.Equal(10, await node.CommittedAsync(topology.Name, orders));
    }
}
