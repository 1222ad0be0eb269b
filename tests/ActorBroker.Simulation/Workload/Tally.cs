using ActorBroker.Client;
using ActorBroker.Messages;
using ActorBroker.Simulation.World;
using ActorBroker.Streams;
using Akka.Actor;

namespace ActorBroker.Simulation.Workload;

/// <summary>A topology counts each account's changes, in total and in time windows, and joins each count with the next. Results must be
/// exactly-once while members join and leave.</summary>
internal sealed class Tally(VirtualWorld world, BrokerClient client, ActorSystem system)
{
    private const string Name = "tally";
    private const string Counts = "counts";
    private const string Windows = "windows";
    private const string Pairs = "pairs";
    private const int Members = 2;
    private static readonly TimeSpan MemberLifetimeMax = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);
    private readonly Topology _topology = Build();
    private readonly List<string> _problems = [];
    private bool _isComplete;

    /// <summary>The final number of changes counted.</summary>
    public int Counted { get; private set; }

    /// <summary>Creates the output topics and starts the members that run the topology.</summary>
    public static async Task<Tally> StartAsync(VirtualWorld world, BrokerClient client, ActorSystem system, int replicas)
    {
        await client.Admin.CreateTopicAsync(new NewTopic(Counts, 1, replicas));
        await client.Admin.CreateTopicAsync(new NewTopic(Windows, 1, replicas));
        await client.Admin.CreateTopicAsync(new NewTopic(Pairs, 1, replicas));
        var tally = new Tally(world, client, system);
        _ = tally.CountAsync();
        return tally;
    }

    private Task CountAsync() => Task.WhenAll(Enumerable.Range(0, Members).Select(async member =>
    {
        for (var incarnation = 0; !_isComplete; incarnation++)
        {
            await RunAsync(member, incarnation);
        }
    }));

    /// <summary>Waits for a result for each committed change, and returns the violations.</summary>
    public async Task<IReadOnlyList<string>> ProblemsAsync()
    {
        while (true)
        {
            var changes = (await ReadAsync<string, string>(Accounts.Topic, 0, 1, 2)).CountBy(change => change.Key).ToDictionary();
            var counts = (await ReadAsync<string, long>(Counts, 0)).ToLookup(count => count.Key, count => count.Value);
            var windows = await ReadAsync<Windowed<string>, long>(Windows, 0);
            var late = await ReadAsync<string, string>($"{Name}-{Windows}-late", 0);
            var pairs = (await ReadAsync<string, long>(Pairs, 0)).ToLookup(pair => pair.Key, pair => pair.Value);
            if (_problems.Count > 0
                || (changes.Values.Sum() - changes.Count <= pairs.Sum(each => each.Count()) && changes.Values.Sum() <= counts.Sum(
                    each => each.Count()) && changes.Values.Sum() <= windows.Sum(window => window.Value) + late.Count))
            {
                (_isComplete, Counted) = (true, changes.Values.Sum());
                return [.. _problems,
                    .. changes.Where(each => !counts[each.Key].SequenceEqual(Enumerable.Range(1, each.Value).Select(count => (long)count)))
                        .Select(
                            each =>
                                $"account {each.Key} has changed {each.Value} times, and was counted "
                                    + $"{string.Join(", ", counts[each.Key])}"),
                    .. changes.Select(
                        each =>
                            (Account: each.Key, Changes: each.Value, Counted: windows.Where(window => window.Key.Key == each.Key)
                                .Sum(window => window.Value) + late.Count(change => change.Key == each.Key)))
                        .Where(each => each.Changes != each.Counted).Select(
                            each => $"account {each.Account} has changed {each.Changes} times, and {each.Counted} times in all windows"),
                    .. changes.Where(
                        each => !pairs[each.Key].Order().SequenceEqual(Enumerable.Range(1, each.Value - 1).Select(count => (long)count)))
                        .Select(
                            each =>
                                $"account {each.Key} has changed {each.Value} times, and these were joined with the next: "
                                    + $"{string.Join(", ", pairs[each.Key])}"),
                    .. windows.CountBy(window => window.Key).Where(window => window.Value > 1)
                        .Select(window => $"{window.Key} was closed {window.Value} times")];
            }

            await world.Pause(Pause);
        }
    }

    private static Topology Build()
    {
        // The clock closes the last windows, whose results the check waits for.
        var topology = new Topology(Name).ExactlyOnce().IdleAfter(TimeSpan.Zero);
        var changes = topology.Stream<string, string>(Accounts.Topic).KeyBy(change => change.Key, "by-account");
        var counts = changes.Count("changes");
        counts.To(Counts);
        var (odd, even) = counts.ToStream().Split(count => count.Value % 2 == 1);
        odd.Join(Pairs, even, Within.Of(TimeSpan.FromDays(365)), (one, other) => Math.Abs(one - other) == 1 ? Math.Min(one, other) : 0)
            .Where(pair => pair.Value > 0).To(Pairs);
        changes.Window(Tumbling.Of(TimeSpan.FromSeconds(5))).Count(Windows, Emit.OnClose).To(Windows);
        return topology;
    }

    private async Task RunAsync(int member, int incarnation)
    {
        using var end = new CancellationTokenSource(world.UpTo(MemberLifetimeMax), client.Cluster.Clock);
        try
        {
            await _topology.RunAsync(
                system, new StreamOptions { InstanceId = $"member-{member}", Clock = client.Cluster.Clock, IsStandby = member == 0 },
                end.Token);
        }
        catch (BrokerException over)
        {
            world.AddTrace($"{Name}-{member}", $"life {incarnation} ends: {over.Message}");
            await world.Pause(Pause);
        }
        catch (Exception broken) when (broken is StreamException or InvalidOperationException)
        {
            _problems.Add($"member {member} of {Name} failed in incarnation {incarnation}: {broken}");
        }
    }

    private async Task<List<ConsumeResult<TKey, TValue>>> ReadAsync<TKey, TValue>(string topic, params int[] partitions)
    {
        TopicPartition[] all = [.. partitions.Select(partition => new TopicPartition(topic, partition))];
        var ends = await client.Admin.OffsetsAsync(all, OffsetSpec.Latest with { IsolationLevel = IsolationLevel.ReadCommitted });
        await using var consumer = client.CreateConsumer(new ConsumerOptions<TKey, TValue>
        {
            IsolationLevel = IsolationLevel.ReadCommitted,
            KeyDeserializer = _topology.SerdeOf<TKey>().Deserializer,
        });
        consumer.Assign(all.Select(partition => new TopicPartitionStart(partition, Start.Earliest) { End = ends[partition].Offset }));
        var found = new List<ConsumeResult<TKey, TValue>>();
        await foreach (var record in consumer)
        {
            found.Add(record);
        }

        return found;
    }
}
