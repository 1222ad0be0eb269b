using System.Globalization;
using System.Text;
using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Messages.Delivery;
using ActorBroker.Simulation.Network;
using ActorBroker.Simulation.World;

namespace ActorBroker.Simulation.Workload;

/// <summary>Writes and checks delayed records. Each must be delivered once and not early, or never if it was cancelled or its transaction
/// aborted. A job is a record that the reader keeps sending back to a retry topic. It must be delivered once per attempt and end as a dead
/// letter.</summary>
internal sealed class Reminders(VirtualWorld world, BrokerClient client, IReadOnlyList<Node> nodes)
{
    public const string Topic = "reminders";

    private const string Retry = "jobs.retry";
    private const string DeadLetters = "jobs.dead-letters";
    private const int Attempts = 2;
    private static readonly TimeSpan DelayMax = TimeSpan.FromSeconds(8);
    private static readonly TimeSpan PauseMax = TimeSpan.FromMilliseconds(300);
    private static readonly TimeSpan ChangePauseMax = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan StepMax = TimeSpan.FromSeconds(3);

    /// <summary>Keyed by record value, followed for jobs by the attempt number.</summary>
    private readonly Dictionary<string, Reminder> _all = [];
    private readonly List<string> _problems = [];
    private readonly List<Task> _sending = [];

    /// <summary>The maximum clock skew.</summary>
    private readonly TimeSpan _skew = world.Random.Next(2) == 0 ? TimeSpan.Zero : 2 * StepMax;
    private Producer<string, string> _producer = null!;
    private Offset _read;

    public bool IsCompacted { get; } = world.Random.Next(2) == 0;

    public int Seen => _all.Values.Count(reminder => reminder.Seen > 0);

    /// <summary>Whether all expected records have arrived and all others are past due.</summary>
    public bool IsDone => _sending.TrueForAll(send => send.IsCompleted)
        && _all.Values.All(each => each.Seen > 0 || (each.IsExpected != true && world.Now > each.Due + (2 * _skew) + PauseMax));

    public IEnumerable<string> Problems =>
        _problems.Concat(
            _all.Where(each => each.Value is { IsExpected: true, Seen: 0 }).Select(each => $"{each.Key} was acknowledged, and never came"))
        .Concat(
            _all.Where(each => each.Value is { IsExpected: false, Seen: > 0 })
                .Select(each => $"{each.Key} was cancelled or aborted, and came")).Take(10);

    /// <summary>Timestamps are whole milliseconds. A node that distrusts its clock measures the time from its peers, to within one round
    /// trip and the rounding of its two clocks.</summary>
    private TimeSpan ClockResolution => world.Coverage.HasReached(RareState.ClockDistrust)
        ? (2 * VirtualNetwork.DelayMax) + TimeSpan.FromMilliseconds(2)
        : TimeSpan.FromMilliseconds(1);

    public async Task StartAsync(int replicas, TimeSpan timeout)
    {
        var settings = new Dictionary<string, string>
        {
            ["segment.ms"] = "1000",
            ["min.cleanable.dirty.ratio"] = "0",
            ["delete.retention.ms"] = "1000",
        };
        settings["cleanup.policy"] = IsCompacted ? "compact" : "delete";
        await client.Admin.CreateTopicAsync(new NewTopic(Topic, 1, replicas, settings));
        await client.Admin.CreateTopicAsync(new NewTopic(DeadLetters, 1, replicas));
        await client.Admin.CreateTopicAsync(
            new NewTopic(Retry, 1, replicas, new Dictionary<string, string> { [DeliverySettingNames.RetryDelays] = "200ms,700ms" }));
        _producer = client.CreateProducer(new ProducerOptions<string, string> { DeliveryTimeout = timeout });
        _ = ReadAsync();
    }

    /// <summary>Writes until the run ends. The clocks are correct again on return.</summary>
    /// <param name="mayReassign">Whether replicas may be reassigned.</param>
    public async Task WriteAsync(Func<bool> isEnding, bool mayReassign)
    {
        var others = Task.WhenAll(WriteInTransactionsAsync(isEnding), ChangeAsync(isEnding, mayReassign));
        for (var number = 0; !isEnding(); number++)
        {
            var (name, delay) = ($"r{number}", TimeSpan.FromMilliseconds((long)world.UpTo(DelayMax).TotalMilliseconds));
            _sending.RemoveAll(send => send.IsCompleted);
            _sending.Add(world.Random.Next(8) switch
            {
                0 => SendAsync($"{name} 1", TimeSpan.FromMilliseconds(200), new(Retry, name, name)),
                1 => SendAsync(name, TimeSpan.Zero, new(Topic, name, name)),
                2 => CancelAsync(name, delay),
                _ => SendAsync(name, delay, Delayed(name, delay)),
            });
            if (world.Random.Next(2) == 0)
            {
                await world.Think(PauseMax);
            }
        }

        await others;
    }

    private static ProducerRecord<string, string> Delayed(string name, TimeSpan delay) =>
        new(Topic, name,
            name)
        { Headers = [new(DeliveryHeaders.After, Encoding.UTF8.GetBytes(DeliveryTimes.Format((long)delay.TotalMilliseconds)))] };

    private async Task SendAsync(string name, TimeSpan delay, ProducerRecord<string, string> record)
    {
        var reminder = _all[name] = new Reminder { Due = world.Now + delay };
        reminder.IsExpected = await TrySendAsync(record) ? true : null;
    }

    private async Task<bool> TrySendAsync(ProducerRecord<string, string> record)
    {
        try
        {
            await _producer.SendAsync(record);
            return true;
        }
        catch (BrokerException)
        {
            return false;    // it may still have been written
        }
    }

    private async Task CancelAsync(string name, TimeSpan delay)
    {
        await SendAsync(name, delay, Delayed(name, delay));
        var wasWritten = _all[name].IsExpected == true;
        _all[name].IsExpected = null;
        if (await TrySendAsync(new(Topic, name, "") { Headers = [new(DeliveryHeaders.Cancel, null)] }) && wasWritten
            && world.Now < _all[name].Due - _skew)
        {
            _all[name].IsExpected = false;
        }
    }

    private async Task WriteInTransactionsAsync(Func<bool> isEnding)
    {
        for (var number = 0; !isEnding();)
        {
            await using var producer = client.CreateProducer(
                new ProducerOptions<string, string> { TransactionalId = "reminder", TransactionTimeout = TimeSpan.FromSeconds(10) });
            try
            {
                for (; !isEnding(); await world.Pause(world.UpTo(5 * PauseMax)))
                {
                    var (name, delay) = ($"t{number++}", TimeSpan.FromSeconds(world.Random.Next(3)));
                    var reminder = _all[name] = new Reminder { Due = world.Now + delay, IsExpected = false };
                    await using var transaction = await producer.BeginTransactionAsync();
                    await producer.SendAsync(Delayed(name, delay));
                    await world.Pause(world.UpTo(5 * PauseMax));
                    if (world.Random.Next(3) > 0)
                    {
                        (reminder.Due, reminder.IsExpected) = (world.Now + delay, null);
                        await transaction.CommitAsync();
                        reminder.IsExpected = true;
                    }
                }
            }
            catch (BrokerException end)
            {
                world.AddTrace(Topic, end.Message);
                await world.Pause(PauseMax);
            }
        }
    }

    /// <summary>Steps clocks, deletes consumed records and reassigns replicas.</summary>
    private async Task ChangeAsync(Func<bool> isEnding, bool mayReassign)
    {
        for (; !isEnding(); await world.Pause(world.UpTo(ChangePauseMax)))
        {
            if (_skew > TimeSpan.Zero && nodes[world.Random.Next(nodes.Count)].Machine is { } machine)
            {
                machine.ClockStep = world.UpTo(2 * StepMax) - StepMax;
            }

            var ids = nodes.Select(node => node.Id).ToArray();
            world.Random.Shuffle(ids);
            var moved = new TopicPartition(world.Random.GetItems([Topic, Topic, Retry, DeadLetters], 1)[0], 0);
            try
            {
                await (mayReassign && world.Random.Next(2) == 0
                    ? client.Admin.ReassignPartitionsAsync([moved], ids[..world.Random.Next(2, Math.Min(ids.Length, 3) + 1)])
                    : IsCompacted ? Task.CompletedTask
                    : client.Admin.DeleteRecordsAsync(new TopicPartition(Topic, 0), _read));
            }
            catch (BrokerException refused)
            {
                world.AddTrace(Topic, refused.Message);
            }
        }

        foreach (var node in nodes)
        {
            node.Machine?.ClockStep = TimeSpan.Zero;
        }
    }

    private async Task ReadAsync()
    {
        await using var reader = client.CreateConsumer<string, string>();
        reader.Assign(
            new[] { Topic, Retry, DeadLetters }.Select(topic => new TopicPartitionStart(new TopicPartition(topic, 0), Start.Earliest)));
        try
        {
            await foreach (var record in reader)
            {
                Take(record);
            }
        }
        catch (BrokerException failure)
        {
            _problems.Add($"the reader of {Topic} was told: {failure.Message}");
        }
    }

    private void Take(ConsumeResult<string, string> record)
    {
        var counted = record.Topic == Retry ? RetryHeaders.Attempt : DeadLetterHeaders.Attempt;
        var attempt = record.Topic == Topic
            ? 0
            : int.Parse(record.Headers.Single(header => header.Key == counted).Value, CultureInfo.InvariantCulture);
        var name = attempt == 0 ? record.Value! : $"{record.Value} {attempt}";
        if (!_all.TryGetValue(name, out var reminder) || (record.Topic == DeadLetters) != (attempt > Attempts))
        {
            _problems.Add($"{name} was read from {record.Topic}, but never sent there");
            return;
        }

        if (++reminder.Seen > 1 && record.Topic != DeadLetters)
        {
            _problems.Add($"{name} came again, at {record.TopicPartition} {record.Offset}");
        }

        if (world.Now < reminder.Due - _skew - ClockResolution)
        {
            _problems.Add($"{name} came {reminder.Due - world.Now} too early");
        }

        if (record.Topic == Topic)
        {
            _read = record.Offset + 1;
        }
        else if (record.Topic == Retry)
        {
            var delay = TimeSpan.FromMilliseconds(attempt < Attempts ? 700 : 0);
            _sending.Add(
                SendAsync($"{record.Value} {attempt + 1}", delay, new(Retry, record.Key, record.Value) { Headers = record.Headers }));
        }
    }

    private sealed class Reminder
    {
        /// <summary>The earliest time at which the record may be delivered.</summary>
        public TimeSpan Due { get; set; }

        /// <summary>True if it must be delivered, false if it must not, null if the outcome is unknown.</summary>
        public bool? IsExpected { get; set; }

        public int Seen { get; set; }
    }
}
