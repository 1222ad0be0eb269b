using ActorBroker.Messages;
using ActorBroker.Partitions;
using ActorBroker.Tests.Sessions;
using ActorBroker.Transactions;

namespace ActorBroker.Tests.Coordination;

/// <summary>A transaction coordinator's in-memory state must equal the state that a new coordinator loads from its log.</summary>
public sealed class TransactionReplayTests : SessionKit
{
    private static readonly BeginProducer Init = new(default, "id", TimeSpan.FromSeconds(5), -1, -1, FreshProducerId: 7);
    private static readonly DescribeTransaction Describe = new(default, "id");

    [Fact]
    public void An_unreadable_decision_does_not_let_the_earlier_state_time_out()
    {
        var open = new TransactionState(7, 0, Init.Timeout, TransactionStatus.Ongoing, [new TopicPartition("t", 0)], 0, 0);
        var log = new ModelLog();
        log.Add(TransactionRecords.KeyOf("id"), TransactionRecords.ValueOf(open));
        log.Add(TransactionRecords.KeyOf("id"), TransactionRecords.ValueOf(open with { Status = TransactionStatus.PrepareCommit })[..9]);
        using var live = CoordinatorHarness.ForTransactions(Sys, log);

        Assert.Equal(TransactionError.CoordinatorNotAvailable, live.Ask<TransactionResponded>(Describe).Error);
        Clock.Advance(TimeSpan.FromSeconds(10));
        Assert.Empty(log.Requests);
    }

    [Fact]
    public void An_epoch_bump_can_be_retried_at_the_next_coordinator()
    {
        using var live = CoordinatorHarness.ForTransactions(Sys, new ModelLog());

        live.Ask<ProducerBegun>(Init);
        var bump = Init with { ProducerId = 7, ProducerEpoch = 0 };
        var lost = live.Ask<ProducerBegun>(bump);
        using var next = CoordinatorHarness.ForTransactions(Sys, live.Log.Copy());

        Assert.Equal(lost, next.Ask<ProducerBegun>(bump));
    }

    [Fact]
    public void The_stored_previous_epoch_stays_readable()
    {
        // Version 1, producer 7, epoch 4, no timeout, Empty, no partitions, two times, and one tagged field: 1000, of 2 bytes.
        var value = Convert.FromHexString("0001" + "0000000000000007" + "0004" + "000000000001" + new string('0', 32) + "01E807020003");

        Assert.Equal(3, TransactionRecords.ReadValue(value)!.FormerEpoch);
    }

    [Fact]
    public void After_any_history_the_live_state_equals_the_loaded_state_and_every_command_gets_one_response()
    {
        for (var seed = 0; seed < 25; seed++)
        {
            var (random, commands) = (new Random(seed), new List<long>());
            using var live = CoordinatorHarness.ForTransactions(Sys, new ModelLog());
            for (var step = 1; step <= 120; step++)
            {
                var command = Command(random, new RequestId(step, 0), live);
                commands.AddRange(command is ITransactionCommand ? [step] : []);
                live.Tell(command);
                while (random.Next(3) > 0)
                {
                    var writeOutcome = random.Next(10);
                    live.Log.ServeOne(
                        writeOutcome switch { 0 => AppendError.TooFewInSync, 1 => AppendError.DiskFailed, _ => null }, writeOutcome == 1);
                }

                var isIdle = live.Log.Requests.Count == 0;
                Clock.Advance(TimeSpan.FromSeconds(random.Next(12) switch { 0 when isIdle => 601, 1 => 2, _ => 0 }));
                if (step % 15 == 0)
                {
                    Compare(live, $"seed {seed}, step {step}");
                }
            }

            Assert.Equal(commands, live.Received.OfType<IReply>().Select(reply => reply.Id.Call).Where(call => call > 0).Order());
        }
    }

    private void Compare(CoordinatorHarness live, string where)
    {
        for (var tick = 0; tick < 2; tick++)
        {
            live.Log.ServeAll();
            Clock.Advance(TimeSpan.FromSeconds(2));
        }

        live.Log.ServeAll();
        foreach (var log in new[] { live.Log.Copy(), live.Log.Compacted(false), live.Log.Compacted(true) })
        {
            using var loaded = CoordinatorHarness.ForTransactions(Sys, log);
            Assert.Equal($"{where}: {State(live)}", $"{where}: {State(loaded)}");
        }
    }

    private static string State(CoordinatorHarness harness)
    {
        var state = harness.Ask<TransactionDescribed>(Describe);
        var isEnding = state.Status is TransactionStatus.PrepareCommit or TransactionStatus.PrepareAbort;
        return $"{state} {string.Join(',', state.Partitions)} {(isEnding ? harness.Received.OfType<WriteMarkers>().Last().Number : -1)}";
    }

    private static object Command(Random random, RequestId id, CoordinatorHarness live)
    {
        var producer = live.Received.OfType<ProducerBegun>().LastOrDefault(each => each.Error == TransactionError.None);
        var markers = live.Received.OfType<WriteMarkers>().TakeLast(2).ToArray();
        return random.Next(8) switch
        {
            _ when producer is null => Init with { Id = id },
            0 => Init with { Id = id, FreshProducerId = 100 + id.Call },
            1 => Init with { Id = id, ProducerId = producer.ProducerId, ProducerEpoch = producer.ProducerEpoch },
            2 or 3 => new AddToTransaction(id, "id", producer.ProducerId, producer.ProducerEpoch, [new("t", random.Next(3))]),
            4 or 5 when markers.Length > 0 && markers[random.Next(markers.Length)] is var marker =>
                new MarkersWritten("id", marker.Number, marker.Partitions),
            _ => new FinishTransaction(id, "id", producer.ProducerId, producer.ProducerEpoch, random.Next(2) == 0, random.Next(2) == 0),
        };
    }
}
